-- For sysbench: all clients increment one counter, each time in an explicit transaction.
-- `--events=N check` verifies the counter after N commits.
local con

function thread_init()
   con = sysbench.sql.driver():connect()
end

local function prepare()
   thread_init()
   con:query("CREATE TABLE counter (id INT PRIMARY KEY, n BIGINT NOT NULL)")
   con:query("INSERT INTO counter VALUES (1, 0)")
end

function event()
   con:query("BEGIN")
   con:query("UPDATE counter SET n = n + 1 WHERE id = 1")
   con:query("COMMIT")
end

local function check()
   thread_init()
   local n, commits = tonumber((con:query_row("SELECT n FROM counter"))), sysbench.opt.events
   assert(n == commits, ("the counter is %d after %d commits"):format(n, commits))
end

sysbench.cmdline.commands = {prepare = {prepare}, check = {check}}
