-- For sysbench: TPC-C's five transactions in their usual proportions, with foreign keys, at the
-- server's default isolation level. Unlike TPC-C it has a tenth of the items, customers and orders,
-- fewer descriptive columns and no think time. `check` verifies the consistency conditions.
local WAREHOUSES, DISTRICTS, ITEMS = 2, 10, 10000
local CUSTOMERS, NAMES, DELIVERED = 300, 100, 210 -- per district; initially one order per customer
local random = sysbench.rand.uniform
local con, home

sysbench.cmdline.options = {
   foreign_key_checks = {"Check foreign keys", true},
   small = {"Use fewer items and districts, for tests that measure no speed", false},
}

local schema = {
   [[warehouse (w INT PRIMARY KEY, address VARCHAR(80), tax DECIMAL(4,4), ytd DECIMAL(12,2))]],
   [[district (w INT, d INT, address VARCHAR(80), tax DECIMAL(4,4), ytd DECIMAL(12,2), next_o INT,
      PRIMARY KEY (w, d), FOREIGN KEY (w) REFERENCES warehouse (w))]],
   [[customer (w INT, d INT, c INT, first_name VARCHAR(16), last_name VARCHAR(16), credit CHAR(2),
      discount DECIMAL(4,4), balance DECIMAL(12,2), ytd DECIMAL(12,2), payments INT, deliveries INT,
      data VARCHAR(500), PRIMARY KEY (w, d, c), KEY by_name (w, d, last_name, first_name),
      FOREIGN KEY (w, d) REFERENCES district (w, d))]],
   [[history (id BIGINT AUTO_INCREMENT PRIMARY KEY, w INT, d INT, c_w INT, c_d INT, c INT,
      paid DATETIME, amount DECIMAL(6,2), FOREIGN KEY (w, d) REFERENCES district (w, d),
      FOREIGN KEY (c_w, c_d, c) REFERENCES customer (w, d, c))]],
   [[item (i INT PRIMARY KEY, name VARCHAR(24), price DECIMAL(5,2), data VARCHAR(50))]],
   [[stock (w INT, i INT, quantity INT, ytd INT, order_count INT, data VARCHAR(290),
      PRIMARY KEY (w, i), FOREIGN KEY (w) REFERENCES warehouse (w),
      FOREIGN KEY (i) REFERENCES item (i))]],
   [[orders (w INT, d INT, o INT, c INT, entered DATETIME, carrier INT, line_count INT,
      PRIMARY KEY (w, d, o), KEY by_customer (w, d, c, o),
      FOREIGN KEY (w, d, c) REFERENCES customer (w, d, c))]],
   [[new_order (w INT, d INT, o INT, PRIMARY KEY (w, d, o),
      FOREIGN KEY (w, d, o) REFERENCES orders (w, d, o))]],
   [[order_line (w INT, d INT, o INT, n INT, supply_w INT, i INT, delivered DATETIME, quantity INT,
      amount DECIMAL(6,2), info CHAR(24), PRIMARY KEY (w, d, o, n),
      FOREIGN KEY (w, d, o) REFERENCES orders (w, d, o),
      FOREIGN KEY (supply_w, i) REFERENCES stock (w, i))]],
}

function thread_init(thread)
   con = sysbench.sql.driver():connect()
   if sysbench.opt.small then
      ITEMS, DISTRICTS = 2000, 3
   end
   home = thread % WAREHOUSES + 1
   if not sysbench.opt.foreign_key_checks then
      con:query("SET foreign_key_checks = 0")
   end
end

-- Returns the first column of each row.
local function query(format, ...)
   local result, column = con:query(format:format(...)), {}
   for row = 1, result ~= nil and result.nrows or 0 do -- a NULL pointer equals nil but is true
      column[row] = result:fetch_row()[1]
   end
   return unpack(column)
end

local function text(length)
   return sysbench.rand.string(("@"):rep(length))
end

-- Inserts `count` rows; values(n) returns the arguments of `format` for row n.
local function fill(name, count, format, values)
   local rows = {}
   for n = 1, count do
      rows[#rows + 1] = format:format(values(n))
      if #rows == 500 or n == count then
         query("INSERT INTO %s VALUES (%s)", name, table.concat(rows, "), ("))
         rows = {}
      end
   end
end

local function fill_district(w, d)
   local key = ("%d, %d, "):format(w, d)
   query("INSERT INTO district VALUES (%d, %d, '%s', 0.1, 0, %d)", w, d, text(80), CUSTOMERS + 1)
   fill("customer", CUSTOMERS, key .. "%d, '%s', 'name%d', '%s', 0.2, 0, 0, 0, 0, '%s'", function(c)
      return c, text(12), c % NAMES + 1, c % 10 == 0 and "BC" or "GC", text(400)
   end)
   fill("orders", CUSTOMERS, key .. "%d, %d, NOW(), %s, 10", function(o)
      return o, o, o <= DELIVERED and "1" or "NULL"
   end)
   fill("new_order", CUSTOMERS - DELIVERED, key .. "%d", function(n) return DELIVERED + n end)
   fill("order_line", CUSTOMERS * 10, key .. "%d, %d, %d, %d, %s, '%s'", function(n)
      local o = math.ceil(n / 10)
      return o, (n - 1) % 10 + 1, w, random(1, ITEMS),
         o <= DELIVERED and "NOW(), 5, 0" or "NULL, 5, 49.95", text(24)
   end)
end

local function prepare()
   thread_init(0)
   for _, definition in ipairs(schema) do
      query("CREATE TABLE %s", definition)
   end
   fill("item", ITEMS, "%d, '%s', %.2f, '%s'", function(i)
      return i, text(20), random(100, 10000) / 100, text(40)
   end)
   for w = 1, WAREHOUSES do
      query("INSERT INTO warehouse VALUES (%d, '%s', 0.1, 0)", w, text(80))
      fill("stock", ITEMS, "%d, %d, %d, 0, 0, '%s'", function(i)
         return w, i, random(10, 100), text(280)
      end)
      for d = 1, DISTRICTS do
         fill_district(w, d)
      end
   end
end

local function chance(percent)
   return random(1, 100) <= percent
end

-- TPC-C's non-uniform distribution, NURand.
local function skewed(mask, count)
   return bit.bor(random(0, mask), random(1, count)) % count + 1
end

local function pick_warehouse(remote_percent)
   return chance(remote_percent) and home % WAREHOUSES + 1 or home
end

local function where(w, d)
   return ("WHERE w = %d AND d = %d"):format(w, d)
end

local function pick_customer(district)
   if chance(40) then
      return skewed(127, CUSTOMERS)
   end
   local found = {query("SELECT c FROM customer %s AND last_name = 'name%d' ORDER BY first_name",
                        district, skewed(31, NAMES))}
   return found[math.ceil(#found / 2)]
end

local function new_order(w, d)
   local district, c, items = where(w, d), skewed(127, CUSTOMERS), {}
   for n = 1, random(5, 15) do
      items[n] = skewed(1023, ITEMS)
   end
   table.sort(items) -- locking stock in order avoids deadlocks
   if chance(1) then
      items[#items] = ITEMS + 1 -- an unknown item, which cancels the order
   end
   query("SELECT discount, last_name, credit, tax FROM customer JOIN warehouse USING (w) " ..
         "%s AND c = %d", district, c)
   local o = query("SELECT next_o, tax FROM district %s FOR UPDATE", district)
   query("UPDATE district SET next_o = %d %s", o + 1, district)
   query("INSERT INTO orders VALUES (%d, %d, %d, %d, NOW(), NULL, %d)", w, d, o, c, #items)
   query("INSERT INTO new_order VALUES (%d, %d, %d)", w, d, o)
   for n, i in ipairs(items) do
      local price = query("SELECT price, name, data FROM item WHERE i = %d", i)
      if not price then
         return "ROLLBACK"
      end
      local supply_w, quantity = pick_warehouse(1), random(1, 10)
      local stock = ("WHERE w = %d AND i = %d"):format(supply_w, i)
      local left = query("SELECT quantity, data FROM stock %s FOR UPDATE", stock) - quantity
      query("UPDATE stock SET quantity = %d, ytd = ytd + %d, order_count = order_count + 1 %s",
            left < 10 and left + 91 or left, quantity, stock)
      query("INSERT INTO order_line VALUES (%d, %d, %d, %d, %d, %d, NULL, %d, %.2f, '%s')",
            w, d, o, n, supply_w, i, quantity, quantity * price, text(24))
   end
end

local function payment(w, d)
   local amount, c_w = random(100, 500000) / 100, pick_warehouse(15)
   local c_d = c_w == w and d or random(1, DISTRICTS)
   query("UPDATE warehouse SET ytd = ytd + %.2f WHERE w = %d", amount, w)
   query("SELECT address FROM warehouse WHERE w = %d", w)
   query("UPDATE district SET ytd = ytd + %.2f %s", amount, where(w, d))
   query("SELECT address FROM district %s", where(w, d))
   local c = pick_customer(where(c_w, c_d))
   local customer, note = where(c_w, c_d) .. " AND c = " .. c, ""
   if query("SELECT credit, last_name, balance FROM customer %s FOR UPDATE", customer) == "BC" then
      note = (", data = LEFT(CONCAT('%d %d %.2f ', data), 500)"):format(w, d, amount)
   end
   query("UPDATE customer SET balance = balance - %.2f, ytd = ytd + %.2f, " ..
         "payments = payments + 1%s %s", amount, amount, note, customer)
   query("INSERT INTO history VALUES (NULL, %d, %d, %d, %d, %d, NOW(), %.2f)",
         w, d, c_w, c_d, c, amount)
end

local function order_status(w, d)
   local customer = where(w, d) .. " AND c = " .. pick_customer(where(w, d))
   query("SELECT balance, first_name, last_name FROM customer %s", customer)
   local o = query("SELECT o, entered, carrier FROM orders %s ORDER BY o DESC LIMIT 1", customer)
   query("SELECT i, quantity, amount, delivered FROM order_line %s AND o = %d", where(w, d), o)
end

local function delivery(w)
   for d = 1, DISTRICTS do
      local o = query("SELECT o FROM new_order %s ORDER BY o LIMIT 1 FOR UPDATE", where(w, d))
      if o then
         local order = where(w, d) .. " AND o = " .. o
         query("DELETE FROM new_order %s", order)
         query("UPDATE orders SET carrier = %d %s", random(1, 10), order)
         local c = query("SELECT c FROM orders %s", order)
         query("UPDATE order_line SET delivered = NOW() %s", order)
         local sum = query("SELECT SUM(amount) FROM order_line %s", order)
         query("UPDATE customer SET balance = balance + %s, deliveries = deliveries + 1 " ..
               "%s AND c = %d", sum, where(w, d), c)
      end
   end
end

local function stock_level(w, d)
   local o = query("SELECT next_o FROM district %s", where(w, d))
   query("SELECT COUNT(DISTINCT i) FROM order_line JOIN stock USING (w, i) %s AND o >= %d " ..
         "AND o < %d AND stock.quantity < %d", where(w, d), o - 20, o, random(10, 20))
end

-- sysbench repeats an event after a conflict. Keeping its type keeps the proportions.
local pending

function event()
   local n = random(1, 100)
   pending = pending or n <= 45 and new_order or n <= 88 and payment or n <= 92 and order_status or
      n <= 96 and delivery or stock_level
   query("BEGIN")
   query(pending(home, random(1, DISTRICTS)) or "COMMIT")
   pending = nil
end

-- A lock wait timeout leaves the transaction open.
function sysbench.hooks.before_restart_event()
   query("ROLLBACK")
end

-- Pairs of queries with equal results.
local PER_DISTRICT = " GROUP BY w, d ORDER BY w, d"
local conditions = {
   {"ytd FROM warehouse ORDER BY w", "SUM(ytd) FROM district GROUP BY w ORDER BY w"},
   {"ytd FROM district WHERE ytd > 0 ORDER BY w, d", "SUM(amount) FROM history" .. PER_DISTRICT},
   {"next_o - 1 FROM district ORDER BY w, d", "MAX(o) FROM orders" .. PER_DISTRICT},
   {"MAX(o) - MIN(o) + 1 FROM new_order" .. PER_DISTRICT, "COUNT(*) FROM new_order" .. PER_DISTRICT},
   {"SUM(line_count) FROM orders" .. PER_DISTRICT, "COUNT(*) FROM order_line" .. PER_DISTRICT},
   {"COUNT(*) FROM orders WHERE carrier IS NULL", "COUNT(*) FROM new_order"},
   {"SUM(ytd) FROM customer", "SUM(amount) FROM history"},
   {"SUM(balance + ytd) FROM customer", "SUM(amount) FROM order_line WHERE delivered IS NOT NULL"},
   {"SUM(ytd) FROM stock", "SUM(quantity) FROM order_line WHERE o > " .. CUSTOMERS},
}

local function check()
   thread_init(0)
   for _, pair in ipairs(conditions) do
      local a, b = {query("SELECT %s", pair[1])}, {query("SELECT %s", pair[2])}
      assert(table.concat(a, " ") == table.concat(b, " "), pair[1] .. " differs from " .. pair[2])
   end
end

sysbench.cmdline.commands = {prepare = {prepare}, check = {check}}
