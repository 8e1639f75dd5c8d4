// The Go driver that Debian packages, at a node: types, prepared statements, transactions, a pool, TLS.
//
//	driver ADDRESS USER PASSWORD [CA]
//
// One line for each thing shown: "ok - what" or "not ok - what: why".
package main

import (
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"reflect"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"
)

var table = "go_plain"

func shows(what string, run func() error) {
	if err := run(); err != nil {
		fmt.Printf("not ok - %s: %v\n", what, err)
	} else {
		fmt.Printf("ok - %s\n", what)
	}
}

func number(err error) uint16 {
	var e *mysql.MySQLError
	if errors.As(err, &e) {
		return e.Number
	}
	return 0
}

func same(got, want interface{}) error {
	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("got %v, wanted %v", got, want)
	}
	return nil
}

func types(db *sql.DB) error {
	_, err := db.Exec("CREATE TABLE " + table + ` (id BIGINT AUTO_INCREMENT PRIMARY KEY, n INT, u BIGINT
		UNSIGNED, d DOUBLE, m DECIMAL(10,2), b BOOL, s VARCHAR(50), x VARBINARY(50), t DATETIME(6))`)
	if err != nil {
		return err
	}
	at := time.Date(2024, 2, 29, 23, 59, 58, 123456000, time.UTC)
	done, err := db.Exec("INSERT INTO "+table+" (n, u, d, m, b, s, x, t) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
		-7, uint64(1)<<62, 0.25, "19.90", true, "h\u00e9", []byte{0, 255}, at)
	if err != nil {
		return err
	}
	if id, err := done.LastInsertId(); err != nil || id != 1 {
		return fmt.Errorf("the id is %d, %v", id, err)
	}
	// With an argument it is prepared, and the answer binary.
	for _, args := range [][]interface{}{{}, {1}} {
		where := " WHERE id = 1"
		if len(args) > 0 {
			where = " WHERE id = ?"
		}
		var n int32
		var u uint64
		var d float64
		var m, s string
		var b bool
		var x []byte
		var t time.Time
		var none sql.NullString
		err = db.QueryRow("SELECT n, u, d, m, b, s, x, t, NULL FROM "+table+where, args...).Scan(&n, &u, &d, &m,
			&b, &s, &x, &t, &none)
		if err != nil {
			return err
		}
		err = same([]interface{}{n, u, d, m, b, s, x, t, none.Valid},
			[]interface{}{int32(-7), uint64(1) << 62, 0.25, "19.90", true, "h\u00e9", []byte{0, 255}, at, false})
		if err != nil {
			return err
		}
	}
	return nil
}

// Prepared once, used again and again, also after the table has changed.
func prepared(db *sql.DB) error {
	insert, err := db.Prepare("INSERT INTO " + table + " (s, n) VALUES (?, ?)")
	if err != nil {
		return err
	}
	defer insert.Close()
	for i := 0; i < 50; i++ {
		if _, err = insert.Exec(fmt.Sprint("row ", i), i); err != nil {
			return err
		}
	}
	all, err := db.Prepare("SELECT * FROM " + table + " WHERE s LIKE ?")
	if err != nil {
		return err
	}
	defer all.Close()
	for _, wanted := range []int{9, 10} {
		rows, err := all.Query("row %")
		if err != nil {
			return err
		}
		columns, _ := rows.Columns()
		n := 0
		for rows.Next() {
			n++
		}
		rows.Close()
		if err = same([]int{len(columns), n}, []int{wanted, 50}); err != nil {
			return err
		}
		if _, err = db.Exec("ALTER TABLE " + table + " ADD COLUMN more" + fmt.Sprint(wanted) + " INT"); err != nil {
			return err
		}
	}
	return nil
}

func transactions(db *sql.DB) error {
	read := func(q interface {
		QueryRow(string, ...interface{}) *sql.Row
	}) (n int) {
		q.QueryRow("SELECT n FROM " + table + " WHERE id = 1").Scan(&n)
		return
	}
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	if _, err = tx.Exec("UPDATE "+table+" SET n = ? WHERE id = 1", 100); err != nil {
		return err
	}
	if err = same([]int{read(tx), read(db)}, []int{100, -7}); err != nil {
		return err
	}
	if err = tx.Rollback(); err != nil {
		return err
	}
	first, _ := db.Begin()
	second, _ := db.Begin()
	read(second)
	if _, err = first.Exec("UPDATE " + table + " SET n = 1 WHERE id = 1"); err != nil {
		return err
	}
	if err = first.Commit(); err != nil {
		return err
	}
	_, err = second.Exec("UPDATE " + table + " SET n = 2 WHERE id = 1")
	second.Rollback()
	return same([]int{int(number(err)), read(db)}, []int{1213, 1})
}

func many(db *sql.DB) error {
	var group sync.WaitGroup
	failures := make(chan error, 200)
	for i := 0; i < 200; i++ {
		group.Add(1)
		go func(i int) {
			defer group.Done()
			var twice int
			err := db.QueryRow("SELECT ? * 2", i).Scan(&twice)
			if err == nil && twice != 2*i {
				err = fmt.Errorf("twice %d is %d", i, twice)
			}
			if err != nil {
				failures <- err
			}
		}(i)
	}
	group.Wait()
	close(failures)
	return <-failures
}

func main() {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.User, config.Passwd = "tcp", os.Args[1], os.Args[2], os.Args[3]
	config.DBName, config.ParseTime = "main", true
	if len(os.Args) > 4 {
		table = "go_tls"
		pem, _ := os.ReadFile(os.Args[4])
		pool := x509.NewCertPool()
		pool.AppendCertsFromPEM(pem)
		mysql.RegisterTLSConfig("cluster", &tls.Config{RootCAs: pool, ServerName: "127.0.0.1"})
		config.TLSConfig = "cluster"
	}
	db, err := sql.Open("mysql", config.FormatDSN())
	if err != nil {
		panic(err)
	}
	db.SetMaxOpenConns(8)
	shows("connects", db.Ping)
	shows("types go in and come back", func() error { return types(db) })
	shows("prepared statements", func() error { return prepared(db) })
	shows("a parameter comes back as it was", func() error {
		var u uint64
		if err := db.QueryRow("SELECT ?", ^uint64(0)).Scan(&u); err != nil {
			return err
		}
		return same(u, ^uint64(0))
	})
	shows("transactions", func() error { return transactions(db) })
	shows("a pool", func() error { return many(db) })
	shows("errors have their numbers", func() error {
		_, err := db.Exec("INSERT INTO " + table + " (id) VALUES (1)")
		_, gone := db.Exec("SELECT * FROM nowhere")
		return same([]uint16{number(err), number(gone)}, []uint16{1062, 1146})
	})
	fmt.Println("end")
}
