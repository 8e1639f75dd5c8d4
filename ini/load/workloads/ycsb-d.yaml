# YCSB workload D, read latest: 95% reads, mostly of the newest records, and 5% inserts.
#
#   drover load run --schema ycsb-schema.yaml --workload ycsb-d.yaml --duration 60s ...
operations:
  - name: read
    weight: 95
    parameters:
      key: {row: usertable, distribution: latest}
    sql: SELECT * FROM usertable WHERE ycsb_key = :key
    expect: 1

  - name: insert
    weight: 5
    parameters:
      r: {new_row: usertable}
    sql: >
      INSERT INTO usertable (ycsb_key, field0, field1, field2, field3, field4, field5, field6, field7, field8, field9)
      VALUES (:r.ycsb_key, :r.field0, :r.field1, :r.field2, :r.field3, :r.field4, :r.field5, :r.field6, :r.field7,
      :r.field8, :r.field9)
    expect: 1
