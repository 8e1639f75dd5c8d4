"""After an application has run on MySQL and drover: compares their data, and moves it both ways as dumps."""
import sys

import round_trip
from cluster import check

SYSTEM = {"information_schema", "mysql", "performance_schema", "sys"}
drover, mysql = int(sys.argv[3]) + 3, int(sys.argv[5])
databases = round_trip.query(round_trip.Client(mysql), "SHOW DATABASES")
for name in sorted({row[0] for row in databases} - SYSTEM):
    contents = [round_trip.contents(port, name, False) for port in (mysql, drover)]
    check(f"{name} has the same rows on both servers", round_trip.differences(*contents), [])
    dump, load = round_trip.TOOLS["mysqldump"]
    original = round_trip.call(dump, mysql, "--add-drop-database", *round_trip.EVERYTHING, name)
    check(f"drover's {name} goes to MySQL", round_trip.from_drover(drover, mysql, name), [])
    round_trip.call(load, mysql, "--comments", text=original)
    check(f"MySQL's {name} goes to drover and back", round_trip.through_drover(mysql, drover, name), [])
