package main

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"
)

const (
	voteFile     = "vote"
	logFile      = "wal"
	snapshotFile = "snapshot"
)

// must ends the process on an error, because the state of a file is unknown after a failed write or fsync.
func must(err error) {
	if err != nil {
		log.Fatalf("fatal: %v", err)
	}
}

// encode returns a record, which is one line with a checksum and a JSON document.
func encode(value any) []byte {
	body, err := json.Marshal(value)
	must(err)
	return []byte(fmt.Sprintf("%08x %s\n", crc32.ChecksumIEEE(body), body))
}

// decode reads a record into value, and reports whether the record is intact.
func decode(record []byte, value any) bool {
	if len(record) < 10 || record[len(record)-1] != '\n' {
		return false
	}
	body := record[9 : len(record)-1]
	return string(record[:9]) == fmt.Sprintf("%08x ", crc32.ChecksumIEEE(body)) && json.Unmarshal(body, value) == nil
}

// load reads a file that holds one record. It leaves value alone if there is no such file.
func load(dir, name string, value any) {
	record, err := os.ReadFile(filepath.Join(dir, name))
	if os.IsNotExist(err) {
		return
	}
	must(err)
	if !decode(record, value) {
		log.Fatalf("fatal: the file %s is damaged", name)
	}
}

// save atomically and durably replaces a file with one record.
func save(dir, name string, value any) {
	path := filepath.Join(dir, name)
	file, err := os.Create(path + ".tmp")
	must(err)
	_, err = file.Write(encode(value))
	must(err)
	if !(bug == "snapshot-without-fsync" && name == snapshotFile) {
		must(file.Sync())
	}
	must(file.Close())
	must(os.Rename(path+".tmp", path))
	syncDir(dir)
}

func syncDir(dir string) {
	file, err := os.Open(dir)
	must(err)
	must(file.Sync())
	must(file.Close())
}

// prepareDir creates the data directory, and makes durable the renames that a killed process has left unsynced.
func prepareDir(dir string) {
	if err := os.Mkdir(dir, 0o755); !os.IsExist(err) {
		must(err)
	}
	syncDir(filepath.Join(dir, ".."))
	syncDir(dir)
}
