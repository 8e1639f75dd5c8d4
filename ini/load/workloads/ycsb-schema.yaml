# The table of the YCSB core workloads (ycsb-a.yaml to ycsb-f.yaml): a key and ten fields of 100 bytes.
# --row-count sets the number of records. Unlike in YCSB, the key is an integer.
tables:
  - name: usertable
    primary_key: ycsb_key
    columns:
      ycsb_key: big_int
      field0: &field {type: varchar(100), generator: {type: pattern, pattern: '{letters:100}'}}
      field1: *field
      field2: *field
      field3: *field
      field4: *field
      field5: *field
      field6: *field
      field7: *field
      field8: *field
      field9: *field
