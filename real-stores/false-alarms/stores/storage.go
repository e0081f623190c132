// A durable map with atomic commits, in a journal, in SQLite, in bbolt or in LMDB.
//
// Invariant: all that a node reads is durable. After a failed sync, Linux keeps pages readable that it will never write.
// So such an error ends the node, and each start replaces the files by synced copies.

package main

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"

	_ "github.com/mattn/go-sqlite3"
	"go.etcd.io/bbolt"
)

// The new value of each key. The empty value deletes it.
type changes map[string]string

type storage interface {
	// get returns the empty value for a missing key.
	get(key string) string
	// commit returns when all changes are durable. The storage is unusable after any error but errRolledBack.
	commit(changes) error
	Close() error
}

// Without syncs, the store loses writes. The benchmark uses that as its control.
var syncs = flag.Bool("syncs", true, "SQLite, bbolt and LMDB sync each commit")

var errRolledBack = errors.New("the disk refused a write, so the transaction was rolled back")

func encode(value any) string {
	text, err := json.Marshal(value)
	check(err)
	return string(text)
}

// load decodes the value of a key, and says whether there is one.
func load(disk storage, key string, value any) bool {
	text := disk.get(key)
	if text != "" {
		check(json.Unmarshal([]byte(text), value))
	}
	return text != ""
}

func renameDurably(from, to string) {
	check(os.Rename(from, to))
	folder, err := os.Open(filepath.Dir(to))
	check(err)
	check(folder.Sync())
	check(folder.Close())
}

func replaceFile(path string, content []byte) {
	file, err := os.Create(path + ".tmp")
	check(err)
	_, err = file.Write(content)
	check(err)
	check(file.Sync())
	check(file.Close())
	renameDurably(path+".tmp", path)
}

func openStorage(engine, folder string) storage {
	open := map[string]func(string) storage{"journal": openJournal, "sqlite": openSQLite, "bbolt": openBolt, "lmdb": openLMDB}[engine]
	if open == nil {
		log.Fatalf("there is no storage %q", engine)
	}
	path := filepath.Join(folder, "db")
	if engine == "journal" {
		return open(path) // It rewrites its file by itself.
	}
	if _, err := os.Stat(path); engine != "sqlite" && errors.Is(err, os.ErrNotExist) {
		// bbolt and LMDB cannot open a file whose creation was interrupted, so the database gets its name when it is complete.
		// That would be wrong for SQLite: if the checkpoint at Close fails, it reports no error, and the file still needs its WAL.
		check(os.RemoveAll(path + ".new"))
		check(os.Mkdir(path+".new", 0o700))
		check(open(path + ".new/db").Close())
		renameDurably(path+".new/db", path)
	}
	for _, file := range []string{path, path + "-wal"} {
		if content, err := os.ReadFile(file); !errors.Is(err, os.ErrNotExist) {
			check(err)
			replaceFile(file, content)
		}
	}
	return open(path)
}

// A journal has one line for each commit, with a checksum. It is compacted at each start.
type journal struct {
	*os.File
	values changes
}

func journalLine(commit changes) []byte {
	text := encode(commit)
	return []byte(fmt.Sprintf("%08x %s\n", crc32.ChecksumIEEE([]byte(text)), text))
}

func openJournal(path string) storage {
	content, err := os.ReadFile(path)
	if !errors.Is(err, os.ErrNotExist) {
		check(err)
	}
	j := &journal{values: changes{}}
	for _, line := range bytes.Split(content, []byte("\n")) {
		sum, text, _ := bytes.Cut(line, []byte(" "))
		if len(text) == 0 || string(sum) != fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) {
			break // Only the last commit can be torn, and nobody was told of it.
		}
		var commit changes
		check(json.Unmarshal(text, &commit))
		j.apply(commit)
	}
	replaceFile(path, journalLine(j.values))
	j.File, err = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	return j
}

func (j *journal) apply(commit changes) {
	for key, value := range commit {
		if value == "" {
			delete(j.values, key)
		} else {
			j.values[key] = value
		}
	}
}

func (j *journal) get(key string) string { return j.values[key] }

func (j *journal) commit(commit changes) error {
	if _, err := j.Write(journalLine(commit)); err != nil {
		return err
	}
	j.apply(commit)
	return j.Sync()
}

type sqlite struct{ *sql.DB }

func openSQLite(path string) storage {
	level := "EXTRA"
	if !*syncs {
		level = "OFF"
	}
	db, err := sql.Open("sqlite3", path+"?_locking_mode=EXCLUSIVE&_synchronous="+level)
	check(err)
	db.SetMaxOpenConns(1)
	_, err = db.Exec("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS kv (key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID")
	check(err)
	return sqlite{db}
}

func (db sqlite) get(key string) (value string) {
	if err := db.QueryRow("SELECT value FROM kv WHERE key = ?", key).Scan(&value); err != sql.ErrNoRows {
		check(err)
	}
	return value
}

func (db sqlite) commit(commit changes) error {
	transaction, err := db.Begin()
	if err != nil {
		return err
	}
	for key, value := range commit {
		if value == "" {
			_, err = transaction.Exec("DELETE FROM kv WHERE key = ?", key)
		} else {
			_, err = transaction.Exec("REPLACE INTO kv VALUES (?, ?)", key, value)
		}
		if err != nil {
			return err
		}
	}
	return transaction.Commit()
}

type bolt struct{ *bbolt.DB }

var bucketName = []byte("kv")

func openBolt(path string) storage {
	db, err := bbolt.Open(path, 0o600, nil)
	check(err)
	db.NoSync = !*syncs
	return bolt{db}
}

func (db bolt) get(key string) (value string) {
	check(db.View(func(transaction *bbolt.Tx) error {
		if bucket := transaction.Bucket(bucketName); bucket != nil {
			value = string(bucket.Get([]byte(key)))
		}
		return nil
	}))
	return value
}

func (db bolt) commit(commit changes) error {
	err := db.Update(func(transaction *bbolt.Tx) error {
		bucket, err := transaction.CreateBucketIfNotExists(bucketName)
		for key, value := range commit {
			if err != nil {
				break
			} else if value == "" {
				err = bucket.Delete([]byte(key))
			} else {
				err = bucket.Put([]byte(key), []byte(value))
			}
		}
		return err
	})
	var refusal *os.PathError
	if errors.As(err, &refusal) && refusal.Op == "write" {
		log.Print(err)
		return errRolledBack
	}
	return err
}
