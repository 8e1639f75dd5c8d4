# A small shop, for `drover load`. This is the short spelling; shop-long.yaml has the long one with
# all types and generators.
#
# A column without a generator gets values that look real for its type and name. Integer keys count
# from 1, others are UUIDs or carry the row's number.
tables:
  - name: users
    primary_key: id
    columns:
      - {name: id, data_type: integer}
      - {name: name, data_type: name}
      - {name: email, data_type: email}
      - {name: created_at, data_type: timestamp}

  - name: orders
    primary_key: id
    columns:
      - {name: id, data_type: uuid}
      # The key of a row of users. A few users order most: 0 is even, 0.99 is usual for people.
      - {name: user_id, references: users, skew: 0.99}
      - {name: amount, data_type: decimal}
      - name: status
        data_type: {enum: [pending, completed, cancelled]}
      # Three of ten orders have no comment.
      - {name: comment, data_type: sentence, nulls: 0.3}
