// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/replconn"
)

const secureDir = "gs_secure_files"

// abroad logs in to the other cluster with -U and -P, as a main standby does.
func (c *ctl) abroad(ctx context.Context, ch replconn.ServerChannel) (*pgconn.PgConn, error) {
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf("host='%s' port=%d sslmode=disable connect_timeout=5 dbname=postgres", ch.RemoteHost, ch.RemotePort))
	if err != nil {
		return nil, err
	}
	cfg.User, cfg.Password = c.flags["U"], c.flags["P"]
	cfg.RuntimeParams["replication"] = "hadr_main_standby"
	return pgconn.ConnectConfig(ctx, &cfg.Config)
}

// copySecureFiles implements "gs_ctl build -b copy_secure_files". Its last line of output is the
// same whether it succeeds or not.
func (c *ctl) copySecureFiles() int {
	text, named := c.flags["C"]
	if !named || c.flags["U"] == "" || c.flags["P"] == "" {
		c.log("When copy secure files from remote, need remote host and authentication!")
		return 1
	}
	c.log("gs_ctl copy secure files from remote build ,datadir is %s,conn_str is '%s'", c.dir, text)
	if !c.lock("build") {
		return 1
	}
	c.log("start copy remote files.")
	dir := c.dir.Path(secureDir)
	if _, err := os.Stat(dir); err == nil {
		c.log("old gs_secure_files dir has been deleted.")
	} else {
		c.log("old gs_secure_files dir not exist.")
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		c.log("%v", err)
		return 1
	}
	c.log("new gs_secure_files dir has been made.")
	c.node = c.setting("pgxc_node_name")
	c.log("Get repl_auth_mode is  and repl_uuid is ")
	code := 0
	if n, err := c.receiveSecureFiles(text); err != nil {
		c.log("%v", err)
		code = 1
	} else if n == 0 {
		c.log("the directory %s after copy is null.", dir)
		code = 1
	}
	if code != 0 {
		c.log("copy secure files build failed(%s).", c.dir)
	} else {
		c.log("copy remote secure files completed")
	}
	c.log("copy secure files build build completed(%s).", c.dir)
	return code
}

func (c *ctl) receiveSecureFiles(text string) (files int, err error) {
	ch, ok := replconn.ParseGsCtl(text).Effective()
	if !ok {
		return 0, errors.New("no channel")
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectTime)
	defer cancel()
	conn, err := c.abroad(ctx, ch)
	if err != nil {
		return 0, err
	}
	defer conn.Close(ctx)
	c.log("build try host(%s) port(%d) success", ch.RemoteHost, ch.RemotePort)
	c.log("remote server connected.")
	conn.Frontend().SendQuery(&pgproto3.Query{String: "BASE_BACKUP LABEL 'gs_ctl copy secure files' copysecurefile"})
	if err := conn.Frontend().Flush(); err != nil {
		return 0, err
	}
	c.log("begin receive tar files")
	var data []byte
	for {
		msg, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return 0, err
		}
		switch m := msg.(type) {
		case *pgproto3.CopyData:
			data = append(data, m.Data...)
		case *pgproto3.CopyDone:
			return c.unpack(data)
		case *pgproto3.ReadyForQuery: // after an error there are no files
			return 0, nil
		}
	}
}

// unpack writes the files that the server's secureFiles sends.
func (c *ctl) unpack(b []byte) (files int, err error) {
	const head, sizeAt, kindAt, fill = 2560, 1048, 1080, 512
	for len(b) >= head {
		raw, _, _ := bytes.Cut(b[:1024], []byte{0})
		name := string(raw)
		if !strings.HasPrefix(name, secureDir+"/") || !filepath.IsLocal(name) {
			return files, fmt.Errorf("unexpected file %q", name)
		}
		if b[kindAt] == '5' {
			if err := os.MkdirAll(c.dir.Path(name), 0o700); err != nil {
				return files, err
			}
			b = b[head:]
			continue
		}
		size, err := strconv.ParseUint(string(b[sizeAt:sizeAt+11]), 8, 31)
		if err != nil || int(size) > len(b)-head {
			return files, fmt.Errorf("size of %q", name)
		}
		if err := os.WriteFile(c.dir.Path(name), b[head:head+int(size)], 0o600); err != nil {
			return files, err
		}
		files++
		b = b[min(len(b), head+(int(size)+fill-1)/fill*fill):]
	}
	return files, nil
}
