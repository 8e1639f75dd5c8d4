# A small shop, for `drover load`. This is the short syntax; shop-long.yaml shows the long one with
# all types and generators.
#
# A column without a generator gets realistic values for its type and name. Integer keys count
# from 1, others are UUIDs or carry the row's number.
plausible: true # dates in order, small quantities, few statuses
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
      # The key of a row of users. A few users place most orders: skew 0 is uniform, 0.99 is typical.
      - {name: user_id, references: users, skew: 0.99}
      - {name: amount, data_type: decimal}
      - name: status
        data_type: {enum: [pending, completed, cancelled]}
      # Three in ten orders have no comment.
      - {name: comment, data_type: sentence, nulls: 0.3}
