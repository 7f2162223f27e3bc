// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"sync"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/internal/network/pgxread"
)

// Configure enables cfg to log in to openGauss servers as well as PostgreSQL. cfg must come from
// one of pgx's ParseConfig functions. For a pgx.ConnConfig pass &c.Config, and for a pool's
// configuration pass &c.ConnConfig.Config.
//
// Call Configure once per configuration, after setting any of AfterNetConnect, BuildFrontend and
// ValidateConnect; Configure wraps these functions. Copies of cfg also work, and may use a
// different user and password (pgxpool's BeforeConnect). Configure overwrites RequireAuth, because
// Options.Methods selects the allowed methods instead. It also removes this package's connection
// parameters from RuntimeParams. If it returns an error, cfg is unchanged.
func Configure(cfg *pgconn.Config, opts Options) error {
	if cfg == nil || cfg.BuildFrontend == nil {
		return errors.New("gausspgx: the configuration does not come from one of pgx's ParseConfig functions")
	}
	if isConfigured(cfg) {
		return errors.New("gausspgx: Configure has already been called for this configuration")
	}
	opts, err := opts.merge(cfg)
	if err != nil {
		return err
	}
	r, err := opts.check()
	if err != nil {
		return err
	}
	h := &hook{rules: r, afterNetConnect: cfg.AfterNetConnect, buildFrontend: cfg.BuildFrontend}
	if !opts.NoKeyCache {
		h.cache = new(keyCache)
	}
	delete(cfg.RuntimeParams, keyMethods)
	delete(cfg.RuntimeParams, keyServerProof)
	cfg.AfterNetConnect = h.connected
	cfg.BuildFrontend = h.build
	cfg.RequireAuth = "!password,!md5" // only this package's handshake may use these methods, not pgx
	cfg.ValidateConnect = forOpenGauss(cfg.ValidateConnect)
	return nil
}

// hook connects the handshake to pgx. pgx calls AfterNetConnect once the network connection and TLS
// are set up, and then BuildFrontend with the reader and writer for its messages. The handshake
// runs in AfterNetConnect, where pgx closes the connection immediately on failure. BuildFrontend
// then gives pgx only what the handshake left unprocessed. The connection itself is not wrapped,
// because SCRAM with channel binding needs pgx to recognize a *tls.Conn.
type hook struct {
	rules           rules
	cache           *keyCache // nil disables caching
	afterNetConnect func(context.Context, *pgconn.Config, net.Conn) (net.Conn, error)
	buildFrontend   pgconn.BuildFrontendFunc

	mu struct {
		sync.Mutex
		started map[net.Conn]started // handshake state, kept between AfterNetConnect and BuildFrontend
	}
}

// started is the state that a handshake passes on to pgx.
type started struct {
	replay []byte // the bytes that pgx must read first
	scram  bool   // pgx performs the SCRAM exchange
	user   string
}

// connected is the AfterNetConnect function.
func (h *hook) connected(ctx context.Context, cfg *pgconn.Config, conn net.Conn) (net.Conn, error) {
	if h.afterNetConnect != nil {
		wrapped, err := h.afterNetConnect(ctx, cfg, conn)
		if err != nil {
			if wrapped == nil {
				wrapped = conn // pgx closes the returned connection
			}
			return wrapped, err
		}
		conn = wrapped
	}
	if !reflect.ValueOf(conn).Comparable() {
		conn = &comparableConn{conn}
	}
	s := handshake{rules: &h.rules, cache: h.cache, cfg: cfg, ctx: ctx, conn: conn, in: bufio.NewReader(conn)}
	replay, err := s.run()
	if err != nil {
		return conn, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.mu.started == nil {
		h.mu.started = make(map[net.Conn]started)
	}
	h.mu.started[conn] = started{replay: replay, scram: s.answered == MethodSCRAM, user: cfg.User}
	return conn, nil
}

// build implements pgconn.Config.BuildFrontend. Connections that come from pgconn.Construct are
// already authenticated, so their messages are not filtered.
func (h *hook) build(r io.Reader, w io.Writer) *pgproto3.Frontend {
	if q, ok := w.(*question); ok {
		q.yes = true
		return nil
	}
	r = pgxread.Wrap(r)
	if conn, ok := w.(net.Conn); ok {
		h.mu.Lock()
		s, ok := h.mu.started[conn]
		delete(h.mu.started, conn)
		h.mu.Unlock()
		if ok {
			r = &replayReader{head: s.replay, r: r}
			if s.scram {
				r = &authResultReader{r: r, user: s.user}
			}
			return h.buildFrontend(r, &startupFilter{w: w})
		}
	}
	return h.buildFrontend(r, w)
}

// comparableConn makes a connection of a non-comparable type, such as struct{ net.Conn; f func() },
// usable as a map key.
type comparableConn struct{ net.Conn }

// question is a special writer that Configure uses to detect that it has already been called for a
// configuration.
type question struct{ yes bool }

func (*question) Write([]byte) (int, error) { return 0, errors.ErrUnsupported }

func isConfigured(cfg *pgconn.Config) bool {
	q := new(question)
	cfg.BuildFrontend(eofReader{}, q)
	return q.yes
}

type eofReader struct{}

func (eofReader) Read([]byte) (int, error) { return 0, io.EOF }

// replayReader reads head and then r.
type replayReader struct {
	head []byte
	r    io.Reader
}

func (f *replayReader) Read(p []byte) (int, error) {
	if len(f.head) > 0 {
		n := copy(p, f.head)
		f.head = f.head[n:]
		return n, nil
	}
	return f.r.Read(p)
}

// startupFilter drops pgx's startup message, because the handshake has already sent its own, and
// forwards everything after it.
type startupFilter struct {
	w      io.Writer
	header []byte // length and version; collected until all 8 bytes are present
	left   int    // bytes of the message still to drop
	done   bool
}

func (f *startupFilter) Write(p []byte) (int, error) {
	if f.done {
		return f.w.Write(p)
	}
	total := len(p)
	if need := 8 - len(f.header); need > 0 {
		n := min(need, len(p))
		f.header, p = append(f.header, p[:n]...), p[n:]
		if n < need {
			return total, nil
		}
		f.left = int(binary.BigEndian.Uint32(f.header)) - 8
		if version := binary.BigEndian.Uint32(f.header[4:]); version>>16 != 3 || f.left < 0 {
			return 0, fmt.Errorf("gausspgx: pgx sent %x instead of a startup message", f.header)
		}
	}
	n := min(f.left, len(p))
	f.left, p = f.left-n, p[n:]
	f.done = f.left == 0
	if len(p) == 0 {
		return total, nil
	}
	n, err := f.w.Write(p)
	return total - len(p) + n, err
}
