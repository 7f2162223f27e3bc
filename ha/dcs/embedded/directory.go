// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
)

// directory is the path under which a store node keeps its files.
type directory string

func (d directory) path(names ...string) string {
	return filepath.Join(append([]string{string(d)}, names...)...)
}

func (d directory) data() string       { return d.path("etcd") }
func (d directory) previous() string   { return d.path("etcd.old") } // previous data, saved by setAside
func (d directory) recovered() string  { return d.path("etcd.new") } // recovered data, installed at the next start
func (d directory) snapshots() string  { return d.path("snapshots") }
func (d directory) log() string        { return d.path("store.log") }
func (d directory) peers() string      { return d.path("peers.json") } // a change since the node started
func (d directory) lock() string       { return d.path("lock") }
func (d directory) execRecord() string { return d.path("exec") }

// identityFile is inside etcd's data directory, so that both are renamed together.
const identityFile = "identity.json"

// identity is what a node stores beside etcd's data.
type identity struct {
	Cluster    string           `json:"cluster"`
	Name       string           `json:"name"`
	StoreID    string           `json:"storeID,omitempty"`
	ID         string           `json:"id,omitempty"`
	Epoch      int64            `json:"epoch,omitempty"`
	Generation uint64           `json:"generation,omitempty"`
	Skipped    [][2]uint64      `json:"skipped,omitempty"`
	Members    []control.Member `json:"members,omitempty"`
	// Tentative is set until a new node has been healthy once. Until then no other node has relied
	// on it, so its data can be discarded.
	Tentative bool `json:"tentative,omitempty"`
	// Failures counts the starts since the node last ran stably or stopped on request.
	Failures int `json:"failures,omitempty"`
	// Answered is the node's own address, if a request from the node has ever been answered there.
	// Behind some NAT devices that never happens, so silence there does not indicate a clone.
	Answered string `json:"answered,omitempty"`
	// CloneOf is an address at which the original store ran while this directory was in use elsewhere.
	CloneOf string `json:"cloneOf,omitempty"`
	// LeftTo is the only voter after this node has left a store of two.
	LeftTo string `json:"leftTo,omitempty"`
	// Contested is set from a recovery, or a start without the other of two hosts, until another node joins; see pair.Voter.
	Contested bool `json:"contested,omitempty"`
	// Doubts is set if the node has exited because the other of two hosts may have taken over.
	Doubts bool `json:"doubts,omitempty"`
}

// readIdentity returns the node's identity, and reports whether there is data to start from. If the
// identity file is unreadable or etcd's log is missing, the returned identity marks the data as
// damaged.
func (d directory) readIdentity() (id identity, hasData bool) {
	hasLog := wal.Exist(datadir.ToWALDir(d.data()))
	text, err := os.ReadFile(filepath.Join(d.data(), identityFile))
	if err != nil || json.Unmarshal(text, &id) != nil {
		return identity{Failures: maxFailures}, hasLog
	}
	return id, hasLog && !id.Tentative
}

func writeIdentity(dataDir string, id identity) error {
	text, err := json.Marshal(id)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dataDir, identityFile), text, 0o600, atomicfile.Owner{})
}

// isFull reports whether etcd lacks the disk space to start. After failed starts it requires room for
// etcd's preallocated log files, so that a full disk is not mistaken for damaged data.
func (d directory) isFull(failures int) bool {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(string(d), &disk); err != nil || disk.Blocks == 0 {
		return false
	}
	free, needed := uint64(disk.Bavail), uint64(64<<10)
	if os.Geteuid() == 0 {
		free = disk.Bfree
	}
	if failures >= maxFailures {
		needed = 2 * walSegment
	}
	return free*uint64(disk.Bsize) < needed
}

// setAside renames etcd's data directory to keep it as a backup. Data that is marked Tentative is
// deleted instead, so that a failed join cannot overwrite the backup of the real data.
func (d directory) setAside() error {
	if _, err := os.Stat(d.data()); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if id, _ := d.readIdentity(); id.Tentative {
		return os.RemoveAll(d.data())
	}
	if err := os.RemoveAll(d.previous()); err != nil {
		return err
	}
	return d.rename(d.data(), d.previous())
}

func (d directory) rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return atomicfile.SyncDir(string(d))
}

// installRecovered completes a recovery that the previous process prepared.
func (d directory) installRecovered() error {
	if _, err := os.Stat(d.recovered()); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := d.setAside(); err != nil {
		return err
	}
	return d.rename(d.recovered(), d.data())
}

// acquire locks the directory for the life of the process, and records a fingerprint of the
// process's startup configuration.
func (d directory) acquire(fingerprint string) (*os.File, error) {
	f, err := os.OpenFile(d.lock(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.TryProcess(f); err != nil {
		return nil, errors.Join(fmt.Errorf("another store node uses %s: %w", d, err), f.Close())
	}
	if _, err := f.WriteAt([]byte(fingerprint), 0); err != nil { // the fingerprint has a constant length
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// holder returns the ID and fingerprint of the process that has locked the directory. The ID is 0
// if there is none. The process that holds the lock must not call holder, because closing the file
// would release its lock.
func (d directory) holder() (pid int, fingerprint string, err error) {
	f, err := os.Open(d.lock())
	if errors.Is(err, fs.ErrNotExist) {
		return 0, "", nil
	} else if err != nil {
		return 0, "", err
	}
	defer f.Close()
	pid, held, err := filelock.Holder(f)
	if !held {
		return 0, "", err
	}
	if pid == 0 {
		return 0, "", fmt.Errorf("%s is locked by a process in another container or on another host", d)
	}
	text, err := io.ReadAll(io.LimitReader(f, 1<<10))
	return pid, string(text), err
}

// ProcessID returns the ID of the process that runs the node in dir, or 0 if there is none.
func ProcessID(dir string) (int, error) {
	pid, _, err := directory(dir).holder()
	return pid, err
}

// writeCredentials stores validated credentials. etcd reads the files for each connection, so
// invalid content would make connections fail.
func (d directory) writeCredentials(creds control.Credentials) (control.Certificates, error) {
	files := control.Certificates{CA: d.path("ca.pem"), Cert: d.path("cert.pem"), Key: d.path("key.pem")}
	for path, text := range map[string][]byte{files.CA: creds.CA, files.Cert: creds.Cert, files.Key: creds.Key} {
		if old, err := os.ReadFile(path); err == nil && string(old) == string(text) {
			continue
		}
		if err := atomicfile.Write(path, text, 0o600, atomicfile.Owner{}); err != nil {
			return files, err
		}
	}
	return files, nil
}
