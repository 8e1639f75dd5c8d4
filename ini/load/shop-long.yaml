# A shop with every type and every generator of `drover load`, in the long syntax.
# shop.yaml is a short equivalent. The two syntaxes may be mixed; drover-load-schemas(7) lists
# all types and generators.
version: 1
plausible: true # for columns without a generator: dates in order, small quantities, few statuses

tables:
  - name: users
    # The primary key. 'sequential' counts from 'start' (0 unless given).
    id: {type: big_int, generator: {type: sequential, start: 1}}
    fields:
      # {index} is the row's number from 0. There are also {uuid}, {rand:N} for N digits, and words:
      # {first_name}, {last_name}, {city}, {country}, {street}, {job}, {word}, {sentence} ...
      - name: email
        type: {type: var_char, length: 100}
        generator: {type: pattern, pattern: "user_{index}@example.com"}
        nullable: false
      - name: login
        type: {type: char, length: 12}
        generator: {type: pattern, pattern: "u{rand:8}"}
      # Without a generator, the type and the column's name select realistic values.
      - name: name
        type: {type: var_char, length: 60}
      - name: is_active
        type: bool
        generator: {type: weighted_bool, true_weight: 0.8}
      # Random, but unique.
      - name: customer_number
        type: int
        generator: {type: int_range, min: 100000000, max: 999999999}
        unique: true
      - name: age
        type: {type: tiny_int, width: 3}
        generator: {type: int_range, min: 18, max: 90}
      - name: logins
        type: small_int
        generator: {type: int_range, min: 0, max: 30000, skew: 1.1} # mostly small values
      - name: born
        type: date
        generator: {type: timestamp_range, start: "1950-01-01", end: "2005-12-31"}
      - name: wakes_at
        type: time
      - name: calls_at
        type: time_tz
      - name: updated_at # grows with the row's number, and with each update
        type: date_time
        generator: {type: timestamp_now}
      # The key of another row of this table; 'nulls' is the fraction of rows without one.
      - name: invited_by
        references: users
        nulls: 0.6

  - name: products
    id: {type: ulid}
    fields:
      - name: sku
        type: uuid
        generator: {type: uuid_v4}
      - name: title
        type: text
        generator: {type: pattern, pattern: "{adjective} {product} {index}"}
      - name: price
        type: {type: decimal, precision: 10, scale: 2}
        generator: {type: decimal_range, min: 0.99, max: 499.00}
      - name: weight_kg
        type: float
        generator: {type: float_range, min: 0.1, max: 40}
      - name: rating
        type: double
      - name: category
        type: {type: enum, values: [electronics, clothing, food, books, toys]}
        generator: {type: one_of, values: [food, books, toys], skew: 0.8} # the first is most frequent
      - name: labels
        type: {type: set, values: [new, sale, fragile, heavy]}
      - name: tags
        type: {type: array, element_type: text}
        generator:
          {type: sample_array, pool: [red, green, blue, large, small], min_length: 1, max_length: 3}
      - name: sizes
        type: {type: array, element_type: int}
      - name: metadata
        type: json
        generator: {type: static, value: {version: 1, source: loadtest, checked: true}}
      - name: details
        type: jsonb
      - name: maker
        type: object
      - name: picture
        type: blob
      - name: checksum
        type: bytes
      - name: discontinued
        type: text
        generator: {type: "null"}

  - name: stores
    id: {type: uuid}
    fields:
      - {name: city, type: {type: var_char, length: 80}}
      - {name: place, type: {type: geometry, geometry_type: point}}
      - {name: road, type: {type: geometry, geometry_type: line_string}}
      - {name: area, type: {type: geometry, geometry_type: polygon}}
      - {name: doors, type: {type: geometry, geometry_type: multi_point}}
      - {name: routes, type: {type: geometry, geometry_type: multi_line_string}}
      - {name: lots, type: {type: geometry, geometry_type: multi_polygon}}
      - {name: plan, type: {type: geometry, geometry_type: geometry_collection}}
      - name: delivery_time
        type: duration
        generator: {type: duration_range, min_secs: 600, max_secs: 86400}
    rows: 200 # fixed, regardless of --row-count

  - name: orders
    id: {type: big_int, generator: {type: sequential, start: 1}}
    fields:
      # Keys of other tables; their type is inherited. With 'skew', a few rows are referenced most often.
      - {name: user_id, references: users, skew: 0.99}
      - {name: product_id, references: products, skew: 0.8}
      - {name: store_id, references: stores}
      - {name: seller, type: thing, references: users} # "users:17"
      - name: ordered_at
        type: timestamp_tz
        generator: {type: timestamp_range, start: "2024-01-01T00:00:00Z", end: "2024-12-31T23:59:59Z"}
      - name: scanned_at
        type: date_time_nano
