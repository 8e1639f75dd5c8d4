# Packages: orthanc orthanc-mysql
"""The DICOM server Orthanc, with its index and files in the database. It migrates its schema as it starts."""
import json

from steps import PASSWORD, Browser, check, create_database, daemon, shows, write

create_database("orthanc")
write("orthanc.json", json.dumps({
    "Plugins": [f"/usr/share/orthanc/plugins/libOrthancMySQL{part}.so" for part in ("Index", "Storage")],
    "MaximumPatientCount": 3, "DicomServerEnabled": False,
    "MySQL": {"EnableIndex": True, "EnableStorage": True, "Database": "orthanc", "Username": "orthanc",
              "Password": PASSWORD, "UnixSocket": "/run/mysqld/mysqld.sock"}}))
site = Browser(8042)


def store(name, date):
    return site.json("tools/create-dicom",
                     {"Tags": {"PatientName": name, "PatientID": name, "StudyDate": date}})


def find(**query):
    studies = site.json("tools/find", {"Level": "Study", "Query": query, "Expand": True})
    return sorted(study["PatientMainDicomTags"]["PatientName"] for study in studies)


with daemon("Orthanc orthanc.json", "Orthanc has started"):
    shows("install", str(site.json("system")), "MySQLIndex", "MySQLStorage")
    ann, _, bob = store("Ann", "20200101"), store("Anton", "20210101"), store("Bob", "20220101")
    check("find by name", find(PatientName="an*"), ["Ann", "Anton"])
    check("find by date", find(StudyDate="20200601-"), ["Anton", "Bob"])
    site.open(f"patients/{ann['ParentPatient']}/protected", b"1", "PUT")
    store("Eve", "20230101")
    check("the oldest unprotected patient is recycled", find(), ["Ann", "Bob", "Eve"])
    site.json(f"instances/{bob['ID']}", method="DELETE")
    check("a patient goes with the last image", site.json("statistics")["CountPatients"], 2)
    site.json(f"studies/{ann['ParentStudy']}/anonymize", {})
    check("anonymize", len(find(PatientName="Anonymized*")), 1)
    shows("changes", str(site.json("changes")), "NewPatient", ann["ID"])
with daemon("Orthanc orthanc.json", "Orthanc has started"):
    shows("a file after a restart", site.open(f"instances/{ann['ID']}/file"), "DICM.*20200101.*Ann")
