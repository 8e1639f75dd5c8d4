<?php
// Places an order exactly once with PDO, even if a node fails.
// The argument is the order's ID. docs/applications/connecting.md creates the database.
$nodes = ['127.0.0.1:3307', '127.0.0.1:3308', '127.0.0.1:3309'];
$retry = [1105, 1205, 1213, 1290, 2002, 2006, 2013];
ini_set('mysqlnd.net_read_timeout', '15');

for ($attempt = 0; ; $attempt++) {
    $node = $nodes[$attempt % count($nodes)];
    try {
        $db = new PDO("mysql:host=$node;dbname=shop", 'app', 's3cret', [PDO::ATTR_TIMEOUT => 2]);
        $db->beginTransaction();
        $db->prepare('INSERT INTO orders VALUES(?)')->execute([$argv[1]]);
        $db->exec('UPDATE stock SET n=n-1');
        $db->commit();
        break;
    } catch (PDOException $e) {
        $db = null;
        if ($e->errorInfo[1] == 1062) break;
        if (!in_array($e->errorInfo[1], $retry) || $attempt == 9) throw $e;
        usleep(100000 * $attempt);
    }
}
