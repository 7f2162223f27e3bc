// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgproto3"
)

// Limits on what a server may send before it is ready. Real servers send about two kilobytes.
const (
	maxMessage = 64 << 10
	maxStartup = 256 << 10
)

const protocol3 = 3 << 16

// States of a handshake, as they appear in errors.
const (
	whileTLS        = "negotiating TLS"
	whileStarting   = "sending the startup message"
	whileRequest    = "waiting for the authentication request"
	whileAnswering  = "sending the answer to the authentication request"
	whileAuthResult = "waiting for the authentication result"
	whileReady      = "waiting for the session to become ready"
)

// handshake is one startup exchange, from the startup message to ReadyForQuery or to the first
// message that pgx must answer itself.
type handshake struct {
	rules *rules
	cache *keyCache
	cfg   *pgconn.Config // configuration of this attempt; not modified
	ctx   context.Context
	conn  net.Conn
	in    *bufio.Reader

	state    string
	answered Method // the authentication method in use, whether this package or pgx performs it
	replay   []byte // the bytes that pgx must read first
}

// run performs the exchange and returns the bytes that pgx must read before it continues with the
// connection. It honors ctx.
func (h *handshake) run() ([]byte, error) {
	watcher := ctxwatch.NewContextWatcher(&pgconn.DeadlineContextWatcherHandler{Conn: h.conn})
	watcher.Watch(h.ctx)
	defer watcher.Unwatch()

	if t, ok := h.conn.(*tls.Conn); ok { // pgx defers the TLS handshake to the first write
		h.state = whileTLS
		if err := t.HandshakeContext(h.ctx); err != nil {
			return nil, h.broken(err)
		}
	}
	h.state = whileStarting
	if err := h.start(); err != nil {
		return nil, err
	}
	h.state = whileRequest
	for {
		kind, body, err := h.receive()
		if err != nil {
			return nil, err
		}
		done := false
		switch kind {
		case 'R':
			done, err = h.request(body)
		case 'E':
			done, err = true, h.refused(body)
		case 'Z':
			done = true
			if h.state != whileReady {
				err = &ChallengeError{Problem: "received ReadyForQuery before authentication completed"}
			}
		case 'v':
			h.negotiated(body)
		case 'N': // a notice
		case 'S', 'K':
			if h.state != whileReady {
				err = &ChallengeError{Problem: fmt.Sprintf("unexpected message %q before authentication completed", kind)}
			}
		default:
			err = &ChallengeError{Problem: fmt.Sprintf("unexpected message %q; is this a database server?", kind)}
		}
		if err != nil {
			return nil, err
		}
		if done {
			rest, err := h.in.Peek(h.in.Buffered())
			return append(h.replay, rest...), err
		}
	}
}

// start sends the startup message that pgx would send, but with this package's protocol version.
func (h *handshake) start() error {
	msg := pgproto3.StartupMessage{
		ProtocolVersion: protocol3 | uint32(h.rules.minor()),
		Parameters:      maps.Clone(h.cfg.RuntimeParams),
	}
	if msg.Parameters == nil {
		msg.Parameters = make(map[string]string)
	}
	msg.Parameters["user"] = h.cfg.User
	if h.cfg.Database != "" {
		msg.Parameters["database"] = h.cfg.Database
	}
	packet, err := msg.Encode(nil)
	if err != nil {
		return fmt.Errorf("gausspgx: startup message: %w", err)
	}
	return h.send(packet)
}

// negotiated handles PostgreSQL's offer of an older version than this package's. pgx rejects an offer above its own
// request, such as 3.2 from PostgreSQL 18, so it receives only those that the server would have sent to it.
// Protocol 3.2 differs only in the length of the cancel key, which pgx takes from the message.
func (h *handshake) negotiated(body []byte) {
	requested := uint32(pgproto3.ProtocolVersion32)
	if h.cfg.MaxProtocolVersion == "" || h.cfg.MaxProtocolVersion == "3.0" {
		requested = pgproto3.ProtocolVersion30
	}
	var offer pgproto3.NegotiateProtocolVersion
	if offer.Decode(body) == nil && offer.NewestMinorProtocol >= requested {
		h.dropLast(body)
	}
}

// request handles one authentication ('R') message. It reports whether pgx must handle the rest of
// the exchange.
func (h *handshake) request(body []byte) (done bool, err error) {
	c, err := parseChallenge(body, h.rules.minor())
	if err != nil {
		return false, err
	}
	if h.state != whileRequest {
		// Answering a second request would let any peer collect a second value derived from the
		// password.
		if c.method == MethodTrust && h.state == whileAuthResult {
			h.state = whileReady
			return false, nil
		}
		return false, &ChallengeError{Method: c.method, Problem: "the server sent a second authentication request"}
	}
	if c.method == MethodSCRAM && h.cfg.OAuthTokenProvider != nil && slices.Contains(c.mechanisms, "OAUTHBEARER") {
		c.method = MethodOAuth // the same choice that pgx makes
	}
	if err := h.permit(c.method); err != nil {
		return false, err
	}
	switch c.method {
	case MethodTrust:
		h.state = whileReady
		return false, nil
	case MethodSCRAM, MethodOAuth, MethodGSS:
		h.answered = c.method
		return true, nil
	}
	answer, err := h.answer(c)
	if err != nil {
		return false, err
	}
	h.dropLast(body)
	h.state, h.answered = whileAnswering, c.method
	packet, err := (&pgproto3.PasswordMessage{Password: answer}).Encode(nil)
	if err != nil {
		return false, fmt.Errorf("gausspgx: password message: %w", err)
	}
	if err := h.send(packet); err != nil {
		return false, err
	}
	h.state = whileAuthResult
	return false, nil
}

// permit checks that the options allow an authentication method. It runs before anything is derived
// from the password.
func (h *handshake) permit(m Method) error {
	if !slices.Contains(h.rules.allowed, m) {
		switch m {
		case MethodSHA256RFC, MethodIAM:
			return &ChallengeError{Method: m, Problem: "not supported"}
		}
		e := &DowngradeError{User: h.cfg.User, Method: m, Allowed: slices.Clone(h.rules.allowed)}
		switch m {
		case MethodMD5SHA256:
			e.Advice = adviceHBA
		case MethodMD5, MethodPassword:
			e.Advice = adviceSHA256 + ", or allow the method in Options.Methods"
		}
		return e
	}
	if h.cfg.ChannelBinding == "require" && m != MethodSCRAM {
		return &DowngradeError{User: h.cfg.User, Method: m, Allowed: []Method{MethodSCRAM},
			Advice: "channel_binding=require needs SCRAM, which openGauss does not have"}
	}
	switch m {
	case MethodMD5, MethodPassword, MethodTrust, MethodOAuth:
		if h.rules.serverProof {
			return &ServerProofError{User: h.cfg.User, Method: m}
		}
	}
	return nil
}

// answer computes the text of the password message.
func (h *handshake) answer(c challenge) (string, error) {
	if h.cfg.Password == "" {
		return "", fmt.Errorf("%w (user %q, method %s)", ErrNoPassword, h.cfg.User, c.method)
	}
	switch c.method {
	case MethodMD5:
		return md5Response(h.cfg.User, h.cfg.Password, c.md5Salt), nil
	case MethodPassword:
		return h.cfg.Password, nil
	}
	n := c.iterations
	if n == 0 {
		n = h.rules.iterations
	}
	if n < h.rules.minIterations || n > h.rules.maxIterations {
		return "", &ChallengeError{Method: c.method, Problem: fmt.Sprintf(
			"the server asks for %d iterations, but only %d to %d are allowed (Options.MinIterations, MaxIterations)",
			n, h.rules.minIterations, h.rules.maxIterations)}
	}
	k, err := h.cache.derive(c.method, h.cfg.Password, c.salt, n)
	if err != nil {
		return "", fmt.Errorf("gausspgx: method %s: %w", c.method, err)
	}
	if h.rules.serverProof && !(c.signed && k.provedBy(c.signature, c.token)) {
		return "", &ServerProofError{User: h.cfg.User, Method: c.method, Wrong: true}
	}
	return k.response(c.token), nil
}

// refused handles an error from the server if it concerns the password or is specific to openGauss
// (see refusals). Other errors are left to pgx, which applies OnPgError and its rules for trying
// further hosts.
func (h *handshake) refused(body []byte) error {
	if h.state == whileReady {
		return nil
	}
	var msg pgproto3.ErrorResponse
	if err := msg.Decode(body); err != nil {
		if h.state != whileAuthResult {
			return nil // pgx reports the error
		}
		return &ChallengeError{Problem: "malformed error message from the server"}
	}
	answer := pgconn.ErrorResponseToPgError(&msg)
	if h.state == whileAuthResult && msg.Code == invalidPassword {
		return &WrongPasswordError{User: h.cfg.User, Method: h.answered, Err: answer}
	}
	return rejection(answer)
}

// receive reads one message and saves it for pgx. body is valid until the next call.
func (h *handshake) receive() (kind byte, body []byte, err error) {
	var header [5]byte
	if _, err := io.ReadFull(h.in, header[:]); err != nil {
		return 0, nil, h.broken(err)
	}
	kind = header[0]
	n := int64(binary.BigEndian.Uint32(header[1:])) - 4
	if n < 0 || n > maxMessage || len(h.replay)+int(n) > maxStartup {
		return 0, nil, &ChallengeError{Problem: fmt.Sprintf("invalid message %q of %d bytes; is this a database server?", kind, n)}
	}
	h.replay = append(h.replay, header[:]...)
	h.replay = slices.Grow(h.replay, int(n))
	body = h.replay[len(h.replay) : len(h.replay)+int(n)]
	if _, err := io.ReadFull(h.in, body); err != nil {
		return 0, nil, h.broken(err)
	}
	h.replay = h.replay[:len(h.replay)+int(n)]
	return kind, body, nil
}

// dropLast removes the last message, whose body is given, from the bytes saved for pgx.
func (h *handshake) dropLast(body []byte) {
	h.replay = bytes.Clone(h.replay[:len(h.replay)-len(body)-5])
}

func (h *handshake) send(packet []byte) error {
	if _, err := h.conn.Write(packet); err != nil {
		return h.broken(err)
	}
	return nil
}

// broken converts a connection error into the error to report. Timeouts are left to pgx, which
// converts them to the context's error.
func (h *handshake) broken(err error) error {
	if ctxErr := h.ctx.Err(); ctxErr != nil {
		return fmt.Errorf("gausspgx: %s: %w", h.state, ctxErr)
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	var netErr net.Error
	var sysErr syscall.Errno
	switch {
	case errors.As(err, &netErr) && netErr.Timeout():
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed), errors.Is(err, io.ErrClosedPipe), errors.As(err, &sysErr):
		return &CutError{During: h.state, Err: err}
	}
	return fmt.Errorf("gausspgx: %s: %w", h.state, err)
}
