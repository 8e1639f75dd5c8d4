# YCSB workload F, read-modify-write: half reads, half transactions that read and update a record.
#
#   drover load run --schema ycsb-schema.yaml --workload ycsb-f.yaml --duration 60s ...
operations:
  - name: read
    weight: 50
    parameters:
      key: {row: usertable, distribution: scrambled_zipf}
    sql: SELECT * FROM usertable WHERE ycsb_key = :key
    expect: 1

  - name: read_modify_write
    weight: 50
    parameters:
      key: {row: usertable, distribution: scrambled_zipf}
      value: {like: usertable.field0}
    transaction:
      - sql: SELECT * FROM usertable WHERE ycsb_key = :key
        expect: 1
      - one_of:
          - UPDATE usertable SET field0 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field1 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field2 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field3 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field4 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field5 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field6 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field7 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field8 = :value WHERE ycsb_key = :key
          - UPDATE usertable SET field9 = :value WHERE ycsb_key = :key
        expect: 1
