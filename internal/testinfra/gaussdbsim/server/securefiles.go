// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// secureFiles answers "BASE_BACKUP ... copysecurefile" with the files in gs_secure_files. It is the
// only backup that this server provides over the client protocol.
func (c *session) secureFiles() {
	const dir = "gs_secure_files"
	root := c.s.dir.Path(dir)
	if _, err := os.Stat(root); err != nil {
		c.failed(sql.Errorf("58P01", "could not open directory \"./%s\": No such file or directory", dir))
		return
	}
	c.be.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("spcoid")}, {Name: []byte("spclocation")}, {Name: []byte("size")}}})
	c.be.Send(&pgproto3.DataRow{Values: [][]byte{nil, nil, nil}})
	c.be.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT")})
	c.be.Send(&pgproto3.CopyOutResponse{})
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		name := dir + path[len(root):]
		if d.IsDir() {
			c.be.Send(&pgproto3.CopyData{Data: fileHead(name+"/", 0, '5')})
			return nil
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		c.be.Send(&pgproto3.CopyData{Data: fileHead(name, len(b), '0')})
		if len(b) > 0 {
			c.be.Send(&pgproto3.CopyData{Data: b})
		}
		if rest := (512 - len(b)%512) % 512; rest > 0 {
			c.be.Send(&pgproto3.CopyData{Data: make([]byte, rest)})
		}
		return nil
	})
	if err != nil {
		c.failed(err)
		return
	}
	c.be.Send(&pgproto3.CopyDone{})
	c.be.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT")})
}

// fileHead returns the header block of a file (basebackup.cpp, _tarWriteHeader).
func fileHead(name string, size int, kind byte) []byte {
	b := make([]byte, 2560)
	copy(b, name)
	copy(b[1024:], fmt.Sprintf("%07o ", 0o600))
	copy(b[1048:], fmt.Sprintf("%011o ", size))
	b[1080] = kind
	return b
}
