// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsstest

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// session is a client's connection to one run of the server. The server's mutex guards its fields.
type session struct {
	server     *Server
	run        int
	files      map[int32]*node // by handle
	lastHandle int32
	closed     bool
}

// Error codes that package dss does not name.
const (
	codeNoReason      dss.Code = 0
	codeNotNumber     dss.Code = 107
	codeSystemFile    dss.Code = 2142
	codeRename        dss.Code = 2150
	codeRenameToGroup dss.Code = 2151
	codeCreateFile    dss.Code = 2170
	codeCreateDir     dss.Code = 2240
	codeCreateLink    dss.Code = 2290
)

// failure is an error of the simulated DSS.
type failure struct {
	code   dss.Code
	object string
}

func (f *failure) result() dsscall.Result {
	if f.code == codeNoReason {
		return dsscall.Result{Failed: true}
	}
	return dsscall.Result{Failed: true, Code: int32(f.code), Text: fmt.Sprintf("%s : %s", f.object, f.code.Text())}
}

// outcome returns the result of a call that has no value.
func outcome(f *failure) dsscall.Result {
	if f != nil {
		return f.result()
	}
	return dsscall.Result{}
}

func missing(function string) dsscall.Result {
	return dsscall.Result{Failed: true, Missing: true, Text: function}
}

// Call implements [dsscall.Caller].
func (s *session) Call(ctx context.Context, c dsscall.Call) (dsscall.Result, error) {
	if err := ctx.Err(); err != nil {
		return dsscall.Result{}, err
	}
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	switch {
	case s.closed:
		return dsscall.Result{}, dsscall.ErrClosed
	case s.run != s.server.run:
		return outcome(&failure{dss.CodeServerRestarted, "session"}), nil
	case s.server.killed:
		return outcome(&failure{dss.CodeConnect, "session"}), nil
	}
	return s.do(c), nil
}

// Pin implements [dsscall.Caller].
func (s *session) Pin(ctx context.Context, f func(dsscall.Caller) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return f(s)
}

// Lost implements [dsscall.Caller]. A session learns of a restart at its next call.
func (s *session) Lost() <-chan struct{} { return nil }

// Close implements [dsscall.Caller].
func (s *session) Close() error {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	s.closed = true
	s.files = nil
	return nil
}

func (s *session) do(c dsscall.Call) dsscall.Result {
	switch c.Op {
	case dsscall.OpOpen:
		return s.open(c.A)
	case dsscall.OpClose:
		delete(s.files, c.Handle)
		return dsscall.Result{}
	case dsscall.OpRead, dsscall.OpWrite, dsscall.OpTruncate, dsscall.OpAllocate, dsscall.OpAllocated, dsscall.OpUnit, dsscall.OpFstat:
		file := s.files[c.Handle]
		if file == nil {
			return outcome(&failure{codeNoReason, "handle"})
		}
		return file.access(c, s.server.capacity)
	case dsscall.OpStatus:
		return dsscall.Result{Data: masterStatus()}
	case dsscall.OpMaintenance, dsscall.OpSetMain, dsscall.OpGrabOn, dsscall.OpLogLevel:
		return dsscall.Result{}
	case dsscall.OpGrabOff:
		return outcome(&failure{codeNoReason, "session"}) // it needs a cluster manager
	case dsscall.OpReopen:
		return missing("dss_reopen_vg_handle")
	case dsscall.OpTimes:
		return missing("dss_get_time_stat")
	case dsscall.OpGetConfig:
		return s.server.setting(c.A)
	case dsscall.OpSetConfig:
		return outcome(s.server.set(c))
	}
	return s.server.byPath(c)
}

func (s *session) open(path string) dsscall.Result {
	at, failed := s.server.findKind(path, dss.TypeFile)
	if failed != nil {
		return failed.result()
	}
	s.lastHandle++
	s.files[s.lastHandle] = at.node
	return dsscall.Result{N: int64(s.lastHandle), Data: at.node.stat(at.name)}
}

// masterStatus returns the dss_server_status_t of instance 0 as the master.
func masterStatus() []byte {
	const size, stateName, mode = 52, 4, 20
	b := make([]byte, size)
	binary.NativeEndian.PutUint32(b, uint32(dss.StateOpen))
	copy(b[stateName:], dss.StateOpen.String())
	binary.NativeEndian.PutUint32(b[mode:], uint32(dss.ModeReadWrite))
	return b
}

func (s *Server) setting(name string) dsscall.Result {
	param, known := dss.ParamByName(name, release.V602)
	if !known {
		return outcome(&failure{dss.CodeUnknownName, name})
	}
	value, changed := s.settings[name]
	if !changed {
		value = param.Default
	}
	return dsscall.Result{Data: []byte(value)}
}

// set changes one of the parameters that the library accepts.
func (s *Server) set(c dsscall.Call) *failure {
	accepted := []string{"_LOG_LEVEL", "_LOG_MAX_FILE_SIZE", "_LOG_BACKUP_FILE_COUNT", "_AUDIT_LEVEL", "_AUDIT_MAX_FILE_SIZE", "_AUDIT_BACKUP_FILE_COUNT"}
	param, known := dss.ParamByName(c.A, release.V602)
	switch {
	case !known || !slices.Contains(accepted, c.A):
		return &failure{dss.CodeInvalid, c.A}
	case param.Kind == dss.KindInt && strings.Trim(c.B, "0123456789") != "":
		return &failure{codeNotNumber, c.A}
	case param.CheckSetcfg(c.B) != nil:
		return &failure{dss.CodeBadParameter, c.A}
	}
	const scopeFile = 2
	if c.X != scopeFile {
		s.settings[c.A] = c.B
	}
	return nil
}
