# Packages: python3-placement placement-common
"""OpenStack Placement (SQLAlchemy and Alembic), whose installation runs all its migrations."""
import uuid

from steps import PASSWORD, Browser, check, create_database, daemon, sh, shows, write

create_database("placement")
write("/etc/placement/placement.conf", f"""[api]\nauth_strategy = noauth2
    [placement_database]\nconnection = mysql+pymysql://placement:{PASSWORD}@127.0.0.1/placement""")
sh("placement-manage db sync; placement-manage db online_data_migrations")
shows("migrations", sh("placement-status upgrade check"), "Success", without="Failure")
api = Browser(8778, {"X-Auth-Token": "admin", "OpenStack-API-Version": "placement 1.39"}).json
SMALL, LARGE, CARD, RACK, GUEST = (str(uuid.UUID(int=n)) for n in range(1, 6))


def candidates(query):
    return sorted(sorted(one["allocations"])
                  for one in api(f"allocation_candidates?{query}")["allocation_requests"])


with daemon("placement-api --host 127.0.0.1 --port 8778", 8778):
    for provider, parent, kind, total in ((SMALL, None, "VCPU", 4), (LARGE, None, "VCPU", 16),
                                          (CARD, LARGE, "VGPU", 2)):
        api("resource_providers", {"name": provider, "uuid": provider, "parent_provider_uuid": parent})
        for generation, (part, value) in enumerate({
                "inventories": {kind: {"total": total, "allocation_ratio": 1.1}}, "aggregates": [RACK],
                "traits": ["HW_CPU_X86_AVX" if provider == SMALL else "HW_CPU_X86_SSE"]}.items()):
            api(f"resource_providers/{provider}/{part}",
                {part: value, "resource_provider_generation": generation}, "PUT")
    check("by capacity", candidates("resources=VCPU:17"), [[LARGE]])
    check("by trait", candidates(f"resources=VCPU:1&required=HW_CPU_X86_AVX&member_of={RACK}"), [[SMALL]])
    check("nested providers", candidates("resources=VCPU:1,VGPU:1&required=!HW_CPU_X86_AVX"), [[LARGE, CARD]])
    api(f"allocations/{GUEST}", {"allocations": {LARGE: {"resources": {"VCPU": 15}}}, "project_id": "p",
                                 "user_id": "u", "consumer_generation": None, "consumer_type": "GUEST"},
        "PUT")
    check("usage", api("usages?project_id=p")["usages"], {"GUEST": {"VCPU": 15, "consumer_count": 1}})
    check("an allocation takes capacity", candidates("resources=VCPU:3"), [[SMALL]])
    api(f"allocations/{GUEST}", method="DELETE")
    api(f"resource_providers/{SMALL}", method="DELETE")
    check("and returns it", candidates("resources=VCPU:3"), [[LARGE]])
