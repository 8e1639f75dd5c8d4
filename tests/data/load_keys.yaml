# Every kind of key: a shop whose tables share the tenant, listed with children before parents.
plausible: true
tables:
  - name: lines
    rows: {per: orders, times: 2.5}
    primary_key: [tenant, order, number]
    columns: {tenant: {}, order: {}, number: int, product: {skew: 0.9}, quantity: int, unitPrice: decimal}
    indexes: [{columns: [product, quantity]}]
    foreign_keys:
      - {columns: [tenant, order], references: orders, on_delete: cascade}
      - {columns: [tenant, product], references: products}
  - name: orders
    rows: {times: 2}
    primary_key: [tenant, id]
    columns:
      {tenant: {}, id: int, email: {}, status: text, updated_at: timestamp, shipped_on: date,
       paid_at: {type: timestamp_tz, nulls: 0.3}, created_at: timestamp}
    indexes: [{columns: [status]}]
    foreign_keys:
      - {columns: [tenant], references: tenants}
      - {columns: [email, tenant], references: users, referenced_columns: [email, tenant]}
  - name: users
    columns: {id: uuid, tenant: {}, email: email, token: 'bytes(16)'}
    indexes: [{columns: [tenant, email], unique: true}, {columns: [token], unique: true}]
    foreign_keys: [{columns: [tenant], references: tenants}]
  - name: products
    primary_key: [tenant, id]
    columns: {tenant: {}, id: {type: int, unsigned: true}, parent: {}}
    foreign_keys:
      - {columns: [tenant], references: tenants}
      - {columns: [tenant, parent], references: products}
  - name: tenants
    rows: {times: 0.1, max: 7}
    columns: {id: int, owner: {nulls: 1}}
    foreign_keys: [{columns: [owner], references: users}]
  - name: likes
    primary_key: [user, tenant, product]
    columns: {user: {}, tenant: {}, product: {}}
    foreign_keys: [{columns: [user], references: users}, {columns: [tenant, product], references: products}]
  - name: names
    rows: {times: 3}
    primary_key: [user, kind, language]
    columns: {user: {references: users}, kind: {type: {enum: [short, long]}}, language: char(2), name: text}
  - name: profiles
    rows: {times: 0.5}
    primary_key: user
    columns: {user: {}, bio: text}
    foreign_keys: [{columns: [user], references: users}]
  - name: visits
    rows: {times: 1.5}
    primary_key: []
    columns: {user: {}, day: date, at: timestamp}
    indexes: [{columns: [user, day], unique: true}]
    foreign_keys: [{columns: [user], references: profiles}, {columns: [user], references: users}]
  - name: log
    primary_key: []
    columns: {level: text, updated_at: timestamp, created_at: timestamp}
