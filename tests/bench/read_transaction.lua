-- For sysbench: 30 SELECTs and a COMMIT with autocommit off, as an ORM sends them for one page.
local SELECTS = 30
local con

function thread_init()
   con = sysbench.sql.driver():connect()
   con:query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
   con:query("SET autocommit = 0")
end

function prepare()
   con = sysbench.sql.driver():connect()
   con:query("CREATE TABLE page (id INT PRIMARY KEY, n INT)")
   for id = 1, SELECTS do
      con:query(("INSERT INTO page VALUES (%d, %d)"):format(id, id))
   end
end

function event()
   for id = 1, SELECTS do
      assert(con:query_row("SELECT n FROM page WHERE id = " .. id) == tostring(id))
   end
   con:query("COMMIT")
end
