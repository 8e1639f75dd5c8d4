# Order processing, modeled on TPC-C's five transactions and their weights. This is not TPC-C, and its
# results cannot be compared with published ones; drover-load-workloads(7) lists the differences.
#
#   drover load run --schema tpcc-schema.yaml --workload tpcc.yaml --row-count 4 --duration 60s ...
#
# A transaction updates a row before it reads it. That locks the row in every dialect, without FOR UPDATE.
operations:
  - name: new_order
    weight: 45
    parameters:
      c: {row: customer}
      lines: {type: int_range, min: 5, max: 15}
    transaction:
      - sql: >
          SELECT c_discount, c_last, c_credit, w_tax FROM customer JOIN warehouse ON w_id = c_w_id
          WHERE c_w_id = :c.c_w_id AND c_d_id = :c.c_d_id AND c_id = :c.c_id
        expect: 1
      - sql: UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = :c.c_w_id AND d_id = :c.c_d_id
        expect: 1
      - sql: SELECT d_next_o_id - 1, d_tax FROM district WHERE d_w_id = :c.c_w_id AND d_id = :c.c_d_id
        into: order
      - sql: >
          INSERT INTO orders (o_w_id, o_d_id, o_id, o_c_id, o_entry_d, o_ol_cnt)
          VALUES (:c.c_w_id, :c.c_d_id, :order, :c.c_id, CURRENT_TIMESTAMP, :lines)
        expect: 1
      - sql: INSERT INTO new_order (no_w_id, no_d_id, no_o_id) VALUES (:c.c_w_id, :c.c_d_id, :order)
        expect: 1
      - repeat: lines
        index: number
        parameters:
          # One item in a thousand does not exist, so that about 1% of the orders are rolled back.
          item: {type: int_range, min: 1, max: 100100}
          quantity: {type: int_range, min: 1, max: 10}
        steps:
          - sql: SELECT i_price * :quantity, i_name, i_data FROM item WHERE i_id = :item
            into: amount
            if_empty: rollback
          - sql: >
              UPDATE stock SET s_ytd = s_ytd + :quantity, s_order_cnt = s_order_cnt + 1,
              s_quantity = s_quantity - :quantity + CASE WHEN s_quantity - :quantity < 10 THEN 91 ELSE 0 END
              WHERE s_w_id = :c.c_w_id AND s_i_id = :item
            expect: 1
          - sql: SELECT s_dist, s_quantity, s_data FROM stock WHERE s_w_id = :c.c_w_id AND s_i_id = :item
            into: info
          - sql: >
              INSERT INTO order_line (ol_w_id, ol_d_id, ol_o_id, ol_number, ol_i_id, ol_quantity, ol_amount,
              ol_dist_info) VALUES (:c.c_w_id, :c.c_d_id, :order, :number, :item, :quantity, :amount, :info)
            expect: 1

  - name: payment
    weight: 43
    parameters:
      c: {row: customer}
      history: {new_row: history}
      amount: {type: decimal_range, min: 1, max: 5000}
    transaction:
      - sql: UPDATE warehouse SET w_ytd = w_ytd + :amount WHERE w_id = :c.c_w_id
        expect: 1
      - sql: SELECT w_name, w_street, w_city, w_zip FROM warehouse WHERE w_id = :c.c_w_id
        expect: 1
      - sql: UPDATE district SET d_ytd = d_ytd + :amount WHERE d_w_id = :c.c_w_id AND d_id = :c.c_d_id
        expect: 1
      - sql: SELECT d_name, d_street, d_city, d_zip FROM district WHERE d_w_id = :c.c_w_id AND d_id = :c.c_d_id
        expect: 1
      # Three of five customers give their name instead of their number.
      - &find_customer
        one_of:
          - &by_name >
            SELECT c_id, c_first, c_last, c_balance, c_credit FROM customer
            WHERE c_w_id = :c.c_w_id AND c_d_id = :c.c_d_id AND c_last = :c.c_last ORDER BY c_first
          - *by_name
          - *by_name
          - &by_number >
            SELECT c_id, c_first, c_last, c_balance, c_credit FROM customer
            WHERE c_w_id = :c.c_w_id AND c_d_id = :c.c_d_id AND c_id = :c.c_id
          - *by_number
        into: customer
      - sql: >
          UPDATE customer SET c_balance = c_balance - :amount, c_ytd_payment = c_ytd_payment + :amount,
          c_payment_cnt = c_payment_cnt + 1 WHERE c_w_id = :c.c_w_id AND c_d_id = :c.c_d_id AND c_id = :customer
        expect: 1
      - sql: >
          INSERT INTO history (h_id, h_w_id, h_d_id, h_c_id, h_date, h_amount, h_data)
          VALUES (:history.h_id, :c.c_w_id, :c.c_d_id, :customer, CURRENT_TIMESTAMP, :amount, :history.h_data)
        expect: 1

  - name: order_status
    weight: 4
    parameters:
      c: {row: customer}
    transaction:
      - *find_customer
      - sql: >
          SELECT o_id, o_entry_d, o_carrier_id FROM orders
          WHERE o_w_id = :c.c_w_id AND o_d_id = :c.c_d_id AND o_c_id = :customer ORDER BY o_id DESC LIMIT 1
        into: order
        if_empty: skip
      - sql: >
          SELECT ol_i_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line
          WHERE ol_w_id = :c.c_w_id AND ol_d_id = :c.c_d_id AND ol_o_id = :order
        expect: {min: 5, max: 15}

  - name: delivery
    weight: 4
    parameters:
      w: {row: warehouse}
      carrier: {type: int_range, min: 1, max: 10}
    transaction:
      - repeat: 10
        index: d
        steps:
          - sql: SELECT no_o_id FROM new_order WHERE no_w_id = :w AND no_d_id = :d ORDER BY no_o_id LIMIT 1
            into: order
            if_empty: skip
          # Another delivery may have taken this order in the meantime.
          - sql: DELETE FROM new_order WHERE no_w_id = :w AND no_d_id = :d AND no_o_id = :order
            if_empty: skip
          - sql: UPDATE orders SET o_carrier_id = :carrier WHERE o_w_id = :w AND o_d_id = :d AND o_id = :order
            expect: 1
          - sql: SELECT o_c_id FROM orders WHERE o_w_id = :w AND o_d_id = :d AND o_id = :order
            into: customer
          - sql: >
              UPDATE order_line SET ol_delivery_d = CURRENT_TIMESTAMP
              WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :order
            expect: {min: 5, max: 15}
          - sql: SELECT SUM(ol_amount) FROM order_line WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :order
            into: total
          - sql: >
              UPDATE customer SET c_balance = c_balance + :total, c_delivery_cnt = c_delivery_cnt + 1
              WHERE c_w_id = :w AND c_d_id = :d AND c_id = :customer
            expect: 1

  - name: stock_level
    weight: 4
    parameters:
      d: {row: district}
      threshold: {type: int_range, min: 10, max: 20}
    transaction:
      - sql: SELECT d_next_o_id - 20, d_next_o_id FROM district WHERE d_w_id = :d.d_w_id AND d_id = :d.d_id
        into: [first, next]
      - sql: >
          SELECT COUNT(DISTINCT s_i_id) FROM order_line JOIN stock ON s_w_id = ol_w_id AND s_i_id = ol_i_id
          WHERE ol_w_id = :d.d_w_id AND ol_d_id = :d.d_id AND ol_o_id >= :first AND ol_o_id < :next
          AND s_quantity < :threshold
        expect: 1
