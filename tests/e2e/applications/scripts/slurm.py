# Packages: slurmdbd slurm-client slurmctld munge
"""Slurm's accounting. The controller has no compute nodes, so jobs are queued and cancelled."""
from steps import PASSWORD, check, create_database, daemon, read, sh, shows, sql, wait_for, write


def manage(command):
    return sh(f"sacctmgr -inP {command}")


def jobs():
    return sh("sacct -anPX -S 2020-01-01 -o jobname,account,state").splitlines()


create_database("slurm")
write("/etc/slurm/slurmdbd.conf", "\n".join(f"""AuthType=auth/munge DbdHost=localhost SlurmUser=root
    StorageType=accounting_storage/mysql StorageUser=slurm StoragePass={PASSWORD} StorageLoc=slurm
    MessageTimeout=100""".split()))
write("/etc/slurm/slurm.conf", """ClusterName=lab\nSlurmctldHost=localhost\nMessageTimeout=100
    AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=associations,qos
    StateSaveLocation=/run/state\nMailProg=/bin/true\nNodeName=localhost CPUs=4
    PartitionName=all Nodes=ALL Default=YES State=DOWN""")
sh("chmod 600 /etc/slurm/slurmdbd.conf; mkdir -p /run/munge; mungekey -f; munged -f")
sh("cp /usr/sbin/slurmctld{-wlm,}")

with daemon("slurmdbd -D", 6819) as log:
    for command in ("add cluster lab", "add qos fast priority=10", "add account science maxjobs=7 qos=fast",
                    "add account physics,biology parent=science", "add account arts maxjobs=3",
                    "add user root,daemon account=physics", "add user nobody account=biology",
                    "add coordinator account=science names=daemon",
                    "modify user daemon set maxtres=cpu=2 qos+=normal"):
        manage(command)
    check("limits are inherited", manage("show assoc user=daemon format=account,maxjobs,maxtres,qos"),
          "physics|7|cpu=2|fast,normal")
    manage("modify account biology set parent=arts")
    check("an account moves", manage("show assoc user=nobody format=maxjobs"), "3")
    manage("delete user nobody")
    check("a user is removed", manage("show user format=user").split(), ["daemon", "root"])
    with daemon("slurmctld -D", 6817):
        sh("for name in one two; do sbatch -A physics -J $name --wrap true; done; scancel -n one")
        wait_for(lambda: len(jobs()) == 2 and "CANCELLED" in jobs()[0])
    check("jobs are recorded", jobs(), ["one|physics|CANCELLED by 0", "two|physics|PENDING"])
    sql("UPDATE lab_event_table SET time_start = time_start - 86400", "slurm")  # only past hours count
    shows("usage is rolled up", manage("rollup now-5hours now-1hours"), "SUCCESS")
    shows("and reported", sh("sreport -nP cluster utilization start=now-4hours end=now-2hours"), r"lab\|")
    shows("changes are logged", manage("show transactions format=action"), "Add Users", "Remove Users")
    shows("no query has failed", read(log), without="mysql_query failed")

# slurmdbd alters every table whose recorded definition is not its own.
sql("ALTER TABLE lab_job_table DROP container; UPDATE table_defs_table SET definition = ''", "slurm")
with daemon("slurmdbd -D", 6819) as log:
    check("the jobs survive a migration", len(jobs()), 2)
    shows("in which no query fails", read(log), without="mysql_query failed")
