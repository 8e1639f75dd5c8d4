// Places an order exactly once with go-sql-driver/mysql, even if a node fails.
// The argument is the order's ID. docs/applications/connecting.md creates the database.
package main

import (
	"database/sql"
	"log"
	"os"
	"time"

	"github.com/go-sql-driver/mysql"
)

var nodes = []string{"127.0.0.1:3307", "127.0.0.1:3308", "127.0.0.1:3309"}
var retry = map[uint16]bool{1105: true, 1205: true, 1213: true, 1290: true}

func order(node, id string) error {
	db, err := sql.Open("mysql", "app:s3cret@tcp("+node+")/shop?timeout=2s&readTimeout=15s")
	if err != nil {
		return err
	}
	defer db.Close()
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err = tx.Exec("INSERT INTO orders VALUES(?)", id); err != nil {
		return err
	}
	if _, err = tx.Exec("UPDATE stock SET n=n-1"); err != nil {
		return err
	}
	return tx.Commit()
}

func main() {
	for attempt := 0; ; attempt++ {
		err := order(nodes[attempt%len(nodes)], os.Args[1])
		e, fromServer := err.(*mysql.MySQLError)
		if err == nil || fromServer && e.Number == 1062 {
			return
		}
		if fromServer && !retry[e.Number] || attempt == 9 {
			log.Fatal(err)
		}
		time.Sleep(time.Duration(attempt) * 100 * time.Millisecond)
	}
}
