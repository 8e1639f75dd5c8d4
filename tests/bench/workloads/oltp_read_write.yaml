# The statements of sysbench's oltp_read_write, on its table of 100,000 rows with --rand-type=uniform.
operations:
  - name: read_write
    transaction:
      - repeat: 10
        parameters: &one
          id: &id {type: int_range, min: 1, max: 100000}
        sql: SELECT c FROM sbtest1 WHERE id=:id
        expect: 1
      - parameters: &range {id: *id, last: {sum: [id, 99]}}
        sql: SELECT c FROM sbtest1 WHERE id BETWEEN :id AND :last
        expect: {min: 1}
      - parameters: *range
        sql: SELECT SUM(k) FROM sbtest1 WHERE id BETWEEN :id AND :last
      - parameters: *range
        sql: SELECT c FROM sbtest1 WHERE id BETWEEN :id AND :last ORDER BY c
        expect: {min: 1}
      - parameters: *range
        sql: SELECT DISTINCT c FROM sbtest1 WHERE id BETWEEN :id AND :last ORDER BY c
        expect: {min: 1}
      - parameters: *one
        sql: UPDATE sbtest1 SET k=k+1 WHERE id=:id
        expect: 1
      - parameters:
          id: *id
          c: &c
            type: pattern
            pattern: '{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}'
        sql: UPDATE sbtest1 SET c=:c WHERE id=:id
        expect: 1
      - parameters:
          id: *id
          k: *id
          c: *c
          pad: {type: pattern, pattern: '{rand:11}-{rand:11}-{rand:11}-{rand:11}-{rand:11}'}
        steps:
          - sql: DELETE FROM sbtest1 WHERE id=:id
            expect: 1
          - INSERT INTO sbtest1 (id, k, c, pad) VALUES (:id, :k, :c, :pad)
