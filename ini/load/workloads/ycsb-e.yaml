# YCSB workload E, short ranges: 95% scans of up to 100 records, 5% inserts.
#
#   drover load run --schema ycsb-schema.yaml --workload ycsb-e.yaml --duration 60s ...
operations:
  - name: scan
    weight: 95
    parameters:
      key: {row: usertable, distribution: scrambled_zipf}
      length: {type: int_range, min: 1, max: 100}
    sql: SELECT * FROM usertable WHERE ycsb_key >= :key ORDER BY ycsb_key LIMIT :length
    expect: {min: 1, max: 100}

  - name: insert
    weight: 5
    parameters:
      r: {new_row: usertable}
    sql: >
      INSERT INTO usertable (ycsb_key, field0, field1, field2, field3, field4, field5, field6, field7, field8, field9)
      VALUES (:r.ycsb_key, :r.field0, :r.field1, :r.field2, :r.field3, :r.field4, :r.field5, :r.field6, :r.field7,
      :r.field8, :r.field9)
    expect: 1
