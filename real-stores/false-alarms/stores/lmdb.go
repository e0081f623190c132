// The storage on LMDB, which maps its file for reading, and writes its meta page through a second descriptor with O_DSYNC.

package main

/*
#cgo LDFLAGS: -llmdb
#include <lmdb.h>
#include <stdlib.h>
*/
import "C"

import (
	"errors"
	"log"
	"runtime"
	"unsafe"
)

type lmdb struct {
	env   *C.MDB_env
	table C.MDB_dbi
}

func lmdbError(code C.int) error {
	if code == 0 {
		return nil
	}
	return errors.New(C.GoString(C.mdb_strerror(code)))
}

// The caller frees mv_data.
func lmdbValue(text string) C.MDB_val {
	return C.MDB_val{mv_size: C.size_t(len(text)), mv_data: unsafe.Pointer(C.CString(text))}
}

func openLMDB(path string) storage {
	var db lmdb
	flags := C.uint(C.MDB_NOSUBDIR | C.MDB_NOTLS)
	if !*syncs {
		flags |= C.MDB_NOSYNC
	}
	name := C.CString(path)
	defer C.free(unsafe.Pointer(name))
	check(lmdbError(C.mdb_env_create(&db.env)))
	check(lmdbError(C.mdb_env_set_mapsize(db.env, 512<<20)))
	check(lmdbError(C.mdb_env_open(db.env, name, flags, 0o600)))
	transaction := db.begin(C.MDB_RDONLY)
	check(lmdbError(C.mdb_dbi_open(transaction, nil, 0, &db.table)))
	C.mdb_txn_abort(transaction)
	return db
}

// begin ends the node if LMDB has given up, as it does when the write of a meta page fails.
func (db lmdb) begin(flags C.uint) (transaction *C.MDB_txn) {
	check(lmdbError(C.mdb_txn_begin(db.env, nil, flags, &transaction)))
	return transaction
}

func (db lmdb) get(key string) string {
	transaction := db.begin(C.MDB_RDONLY)
	defer C.mdb_txn_abort(transaction)
	name, value := lmdbValue(key), C.MDB_val{}
	defer C.free(name.mv_data)
	if code := C.mdb_get(transaction, db.table, &name, &value); code != C.MDB_NOTFOUND {
		check(lmdbError(code))
	}
	return C.GoStringN((*C.char)(value.mv_data), C.int(value.mv_size))
}

func (db lmdb) commit(commit changes) error {
	runtime.LockOSThread() // A transaction that writes holds a mutex of its thread.
	defer runtime.UnlockOSThread()
	transaction := db.begin(0)
	for key, text := range commit {
		name, value := lmdbValue(key), lmdbValue(text)
		defer C.free(name.mv_data)
		defer C.free(value.mv_data)
		if text != "" {
			check(lmdbError(C.mdb_put(transaction, db.table, &name, &value, 0)))
		} else if code := C.mdb_del(transaction, db.table, &name, nil); code != C.MDB_NOTFOUND {
			check(lmdbError(code))
		}
	}
	if err := lmdbError(C.mdb_txn_commit(transaction)); err != nil {
		log.Print(err)
		C.mdb_txn_abort(db.begin(C.MDB_RDONLY))
		return errRolledBack
	}
	return nil
}

func (db lmdb) Close() error {
	defer C.mdb_env_close(db.env)
	return lmdbError(C.mdb_env_sync(db.env, 1))
}
