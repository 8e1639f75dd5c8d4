# The tables of tpcc.yaml. --row-count is the number of warehouses, each with about 500,000 rows.
tables:
  - name: warehouse
    primary_key: w_id
    columns:
      w_id: int
      w_name: &name {type: varchar(10), generator: {type: pattern, pattern: '{letters:8}'}}
      w_street: street
      w_city: city
      w_zip: &zip {type: char(9), generator: {type: pattern, pattern: '{rand:4}11111'}}
      w_tax: &tax {type: 'decimal(4,4)', generator: {type: decimal_range, min: 0, max: 0.2}}
      w_ytd: {type: 'decimal(14,2)', generator: {type: static, value: 300000}}

  - name: district
    rows: {per: warehouse, times: 10}
    primary_key: [d_w_id, d_id]
    foreign_keys:
      - {columns: [d_w_id], references: warehouse}
    columns:
      d_w_id: int
      d_id: int
      d_name: *name
      d_street: street
      d_city: city
      d_zip: *zip
      d_tax: *tax
      d_ytd: {type: 'decimal(14,2)', generator: {type: static, value: 30000.00}}
      d_next_o_id: {type: int, generator: {type: static, value: 3001}}

  - name: customer
    rows: {per: district, times: 3000}
    primary_key: [c_w_id, c_d_id, c_id]
    foreign_keys:
      - {columns: [c_w_id, c_d_id], references: district}
    indexes:
      - {columns: [c_w_id, c_d_id, c_last, c_first]}
    columns:
      c_w_id: int
      c_d_id: int
      c_id: int
      c_first: {type: varchar(16), generator: {type: pattern, pattern: '{first_name}'}}
      c_last: {type: varchar(16), generator: {type: pattern, pattern: '{letters:2}SON'}}
      c_street: street
      c_city: city
      c_zip: *zip
      c_phone: phone
      c_since: date_time
      c_credit: {type: char(2), generator: {type: one_of, values: [GC, GC, GC, GC, GC, GC, GC, GC, GC, BC]}}
      c_discount: {type: 'decimal(4,4)', generator: {type: decimal_range, min: 0, max: 0.5}}
      c_balance: {type: 'decimal(14,2)', generator: {type: static, value: -10}}
      c_ytd_payment: {type: 'decimal(14,2)', generator: {type: static, value: 10}}
      c_payment_cnt: {type: int, generator: {type: static, value: 1}}
      c_delivery_cnt: &zero {type: int, generator: {type: static, value: 0}}
      c_data: {type: varchar(500), generator: {type: pattern, pattern: '{text} {text}'}}

  - name: history
    rows: {per: customer}
    primary_key: h_id
    columns:
      h_id: big_int
      h_w_id: {references: warehouse}
      h_d_id: {type: int, generator: {type: int_range, min: 1, max: 10}}
      h_c_id: &customer {type: int, generator: {type: int_range, min: 1, max: 3000}}
      h_date: date_time
      h_amount: {type: 'decimal(6,2)', generator: {type: static, value: 10}}
      h_data: &data {type: varchar(24), generator: {type: pattern, pattern: '{letters:24}'}}

  - name: item
    rows: 100000
    primary_key: i_id
    columns:
      i_id: int
      i_name: product
      i_price: {type: 'decimal(5,2)', generator: {type: decimal_range, min: 1, max: 100}}
      i_data: &details {type: varchar(50), generator: {type: pattern, pattern: '{letters:38}'}}

  - name: stock
    rows: {per: warehouse, times: 100000}
    primary_key: [s_w_id, s_i_id]
    foreign_keys:
      - {columns: [s_w_id], references: warehouse}
    columns:
      s_w_id: int
      s_i_id: {type: int, generator: {type: sequential, start: 1}}
      s_quantity: {type: int, generator: {type: int_range, min: 10, max: 100}}
      s_dist: *data
      s_ytd: *zero
      s_order_cnt: *zero
      s_data: *details

  - name: orders
    rows: {per: district, times: 3000}
    primary_key: [o_w_id, o_d_id, o_id]
    foreign_keys:
      - {columns: [o_w_id, o_d_id], references: district}
    indexes:
      - {columns: [o_w_id, o_d_id, o_c_id, o_id]}
    columns:
      o_w_id: int
      o_d_id: int
      o_id: int
      o_c_id: *customer
      o_entry_d: date_time
      o_carrier_id: {type: int, generator: {type: int_range, min: 1, max: 10}}
      o_ol_cnt: {type: int, generator: {type: static, value: 10}}

  # The newest orders of each district are not delivered yet.
  - name: new_order
    rows: {per: district, times: 900}
    primary_key: [no_w_id, no_d_id, no_o_id]
    foreign_keys:
      - {columns: [no_w_id, no_d_id], references: district}
    columns:
      no_w_id: int
      no_d_id: int
      no_o_id: {type: int, generator: {type: sequential, start: 2101}}

  - name: order_line
    rows: {per: orders, times: 10}
    primary_key: [ol_w_id, ol_d_id, ol_o_id, ol_number]
    foreign_keys:
      - {columns: [ol_w_id, ol_d_id, ol_o_id], references: orders}
    columns:
      ol_w_id: int
      ol_d_id: int
      ol_o_id: int
      ol_number: int
      ol_i_id: {references: item}
      ol_delivery_d: date_time
      ol_quantity: {type: int, generator: {type: static, value: 5}}
      ol_amount: {type: 'decimal(6,2)', generator: {type: static, value: 0}}
      ol_dist_info: *data
