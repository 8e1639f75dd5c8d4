# Packages: tango-db python3-tango
"""The database server of the control system Tango, which uses stored procedures."""
import tango

from steps import PASSWORD, check, create_database, daemon, load, shows

FILES = "/usr/share/dbconfig-common/data/tango-db"
SERVER = (f"env MYSQL_USER=tango MYSQL_PASSWORD={PASSWORD} MYSQL_DATABASE=tango "
          "/usr/lib/tango/DataBaseds 2 -ORBendPoint giop:tcp:127.0.0.1:10000")

create_database("tango", "CHARACTER SET latin1")  # or its keys are too long for MyISAM
load(f"{FILES}/install/mysql", "tango")
with daemon(SERVER, "Ready to accept request"):
    db = tango.Database("127.0.0.1", 10000)
    db.set_timeout_millis(120000)
    for name in "lab/motor/1", "lab/motor/2":
        device = tango.DbDevInfo()
        device.name, device._class, device.server = name, "Motor", "Motors/lab"
        db.add_device(device)
    check("devices", list(db.get_device_member("lab/motor/*")), ["1", "2"])
    for limits in ["1", "2"], ["3", "it's 4"]:
        db.put_device_property("lab/motor/1", {"limits": limits})
    check("a property", list(db.get_device_property("lab/motor/1", "limits")["limits"]), limits)
    check("its history", len(db.get_device_property_history("lab/motor/1", "limits")), 2)
    db.put_class_property("Motor", {"maker": ["Acme"]})
    db.put_device_attribute_property("lab/motor/1", {"speed": {"unit": ["rpm"]}})
    db.put_device_alias("lab/motor/1", "spindle")
    check("an alias", db.get_device_from_alias("spindle"), "lab/motor/1")
    db.command_inout("DbExportDevice", ["lab/motor/1", "IOR:00", "localhost", "42", "5"])
    check("export and import", db.import_device("lab/motor/1").ior, "IOR:00")
    shows("a server's start-up data",
          str(db.command_inout("DbGetDataForServerCache", ["Motors/lab", "localhost"])),
          "Acme", "it's 4", "rpm", without="MySQL Error")
    db.delete_device("lab/motor/2")
    load(f"{FILES}/upgrade/mysql/9.3.4", "tango")
    db.rename_server("Motors/lab", "Motors/hall")
    check("devices after the migration to 9.3.4", list(db.get_device_name("Motors/hall", "Motor")),
          ["lab/motor/1"])
