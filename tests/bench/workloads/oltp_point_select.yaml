# The statement of sysbench's oltp_point_select, on its table of 100,000 rows with --rand-type=uniform.
operations:
  - name: point_select
    parameters:
      id: {type: int_range, min: 1, max: 100000}
    sql: SELECT c FROM sbtest1 WHERE id=:id
    expect: 1
