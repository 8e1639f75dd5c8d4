# Every way in which release 0.2.0 relates tables and keeps values unique.
tables:
  - name: profiles
    primary_key: user
    columns: {user: {references: users}, city: text, at: timestamp, updated_at: timestamp}
  - name: users
    columns:
      id: uuid
      email: {type: email, unique: true}
      number: {type: int, unique: true, nulls: 0.1}
      boss: {references: users, skew: 0.5}
      category_id: big_int
      status: text
      quantity: int
      link: thing
  - name: categories
    rows: 17
    columns: {id: small_int, profile: {references: profiles, unique: true}, price: decimal}
