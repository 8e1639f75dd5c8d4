# YCSB workload C, read only.
#
#   drover load run --schema ycsb-schema.yaml --workload ycsb-c.yaml --duration 60s ...
operations:
  - name: read
    weight: 100
    parameters:
      key: {row: usertable, distribution: scrambled_zipf}
    sql: SELECT * FROM usertable WHERE ycsb_key = :key
    expect: 1
