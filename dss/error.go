// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Callers can test for these errors with errors.Is, as well as for [fs.ErrNotExist], [fs.ErrExist],
// [fs.ErrPermission], [fs.ErrInvalid], [os.ErrDeadlineExceeded], [errors.ErrUnsupported] and system
// errors such as ENOSPC and ENOTEMPTY. An [*Error] matches those that apply.
var (
	// ErrNoVolumeGroup means that no volume group has that name. Such an error also matches
	// fs.ErrNotExist.
	ErrNoVolumeGroup = errors.New("dss: no such volume group")
	// ErrWrongType means that a path is a directory, file or link, but a different type was
	// expected.
	ErrWrongType = errors.New("dss: wrong type of file")
	// ErrUnreachable means that the server's socket does not accept connections.
	ErrUnreachable = errors.New("dss: server cannot be reached")
	// ErrConnectionLost means that the connection was lost during a request, which may or may not
	// have been carried out.
	ErrConnectionLost = errors.New("dss: connection to the server lost")
	// ErrServerRestarted means that the server has restarted since this process connected, and that
	// the process cannot reconnect.
	ErrServerRestarted = errors.New("dss: server was restarted")
	// ErrNotMaster means that the operation requires the master instance.
	ErrNotMaster = errors.New("dss: not the master")
)

// Cause is one error in a chain that DSS reports.
type Cause struct {
	Code Code
	Text string
}

// Error is a DSS error: the failed operation, and the number and text that the server or its client
// library returned.
type Error struct {
	Op   string // the operation, such as "mkdir"; may be empty
	Path string // the path that the operation was applied to; may be empty
	Code Code   // 0 if DSS returned no error number, for example for a closed handle
	Text string
	// Earlier holds the errors that DSS reported before this one, oldest first. If Code is a generic
	// "request failed" code (2403, 2418), they give the actual cause. Otherwise they may be left over
	// from earlier calls.
	Earlier []Cause
	// Remote is the master's error, if the request was forwarded to the master (2417).
	Remote *Error
}

// NewError builds an error from the result of dss_get_error or dsscmd. The code argument is the
// number of the first error. The text argument is that error's message, followed by one line of the
// form "ERR-02403, text" for each later error. The last error is the newest and provides Code and
// Text. If one of the errors reports a lost connection, that error is used instead, because the
// library then continues without a response and reports spurious errors.
func NewError(op, path string, code Code, text string) *Error {
	chain := []Cause{{Code: code}}
	for line := range strings.SplitSeq(text, "\n") {
		last := &chain[len(chain)-1]
		if c, rest, ok := chainedError(line); ok {
			chain = append(chain, Cause{c, rest})
		} else if last.Text == "" {
			last.Text = line
		} else {
			last.Text += "\n" + line
		}
	}
	for i := range chain {
		chain[i].Text = strings.TrimSpace(chain[i].Text)
	}
	if len(chain) > 1 && chain[0].Code == 0 && chain[0].Text == "" {
		chain = chain[1:]
	}
	if at := slices.IndexFunc(chain, func(c Cause) bool { return isLost(c.Code) }); at >= 0 {
		if last := chain[len(chain)-1].Code; last != CodeClient && last != CodeConnect {
			chain = chain[:at+1]
		}
	}
	newest := chain[len(chain)-1]
	e := &Error{Op: op, Path: path, Code: newest.Code, Text: newest.Text}
	if len(chain) > 1 {
		e.Earlier = chain[:len(chain)-1]
	}
	if newest.Code == CodeRemote {
		e.Remote = remoteError(newest.Text)
	}
	return e
}

// isLost reports whether an error means that the connection is gone: either the connection is
// closed, or an earlier request got no response and the new request does not fit in the buffer.
func isLost(code Code) bool { return code == CodeConnectionClosed || code == codePacketSend }

// chainedError parses a line of the form "ERR-02403, text".
func chainedError(line string) (Code, string, bool) {
	rest, ok := strings.CutPrefix(line, "ERR-")
	number, text, ok2 := strings.Cut(rest, ",")
	n, err := strconv.ParseUint(number, 10, 31)
	if !ok || !ok2 || err != nil {
		return 0, "", false
	}
	return Code(n), text, true
}

// remoteError extracts the master's error from the message of error 2417, which has the form "...
// errcode: 2190, errmsg: text".
func remoteError(text string) *Error {
	code, message, ok := osError(text)
	if !ok {
		return nil
	}
	return NewError("", "", Code(code), message)
}

// osError extracts the error number and text from a message such as "..., errcode: 13, errmsg:
// Permission denied".
func osError(text string) (int, string, bool) {
	_, rest, ok := strings.Cut(text, "errcode: ")
	number, message, ok2 := strings.Cut(rest, ",")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if !ok || !ok2 || err != nil {
		return 0, "", false
	}
	message = strings.TrimPrefix(strings.TrimSpace(message), "errmsg: ")
	return n, message, true
}

// Error returns a message with the operation, the path, and the error's number and text.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("dss: ")
	if e.Op != "" {
		b.WriteString(e.Op)
		if e.Path != "" {
			b.WriteString(" " + e.Path)
		}
		b.WriteString(": ")
	}
	text := strings.Join(strings.Fields(e.Text), " ")
	if text == "" {
		text = e.Code.Text()
	}
	if text == "" {
		text = "failed, DSS gave no reason"
	}
	b.WriteString(text)
	if e.Code != 0 {
		fmt.Fprintf(&b, " (%d)", int(e.Code))
	}
	for _, c := range slices.Backward(e.causes()) {
		fmt.Fprintf(&b, "; before: %s (%d)", strings.Join(strings.Fields(c.Text), " "), int(c.Code))
	}
	return b.String()
}

// causes returns the earlier errors that explain this one, without duplicate numbers.
func (e *Error) causes() []Cause {
	if e.Code != CodeClient && e.Code != CodeConnect {
		return nil
	}
	var causes []Cause
	for _, c := range e.Earlier {
		if !slices.ContainsFunc(causes, func(o Cause) bool { return o.Code == c.Code }) {
			causes = append(causes, c)
		}
	}
	return causes
}

// Unwrap returns the error of the master, if any.
func (e *Error) Unwrap() error {
	if e.Remote == nil {
		return nil
	}
	return e.Remote
}

// Is reports whether the error or one of its causes matches target.
func (e *Error) Is(target error) bool {
	if meaning(e.Code, e.Text, target) {
		return true
	}
	return slices.ContainsFunc(e.causes(), func(c Cause) bool { return meaning(c.Code, c.Text, target) })
}

// meaning reports whether one error number matches target.
func meaning(code Code, text string, target error) bool {
	switch code {
	case CodeNotExist:
		return target == fs.ErrNotExist || target == syscall.ENOENT
	case CodeVolumeGroupNotExist:
		return target == ErrNoVolumeGroup || target == fs.ErrNotExist
	case CodeExist, 2101, 2152:
		return target == fs.ErrExist || target == syscall.EEXIST
	case CodePermission:
		return target == fs.ErrPermission
	case CodeNotEmpty, 2112:
		return target == syscall.ENOTEMPTY
	case CodeWrongType, CodeNotLink:
		return target == ErrWrongType
	case CodeBadPath, CodeInvalid, 2411, 2416, CodeUnknownName, CodeBadParameter:
		return target == fs.ErrInvalid
	case CodeNoSpace:
		return target == syscall.ENOSPC
	case 2141, 2153, 2191:
		return target == syscall.EBUSY
	case CodeUnsupported, 2464:
		return target == errors.ErrUnsupported
	case CodeTimeout, 2373, 2405:
		return target == os.ErrDeadlineExceeded
	case CodeServerRestarted:
		return target == ErrServerRestarted
	case CodeNotMaster:
		return target == ErrNotMaster
	case CodeConnectionClosed, codePacketSend, CodeServerDown:
		return target == ErrConnectionLost
	case CodeClient:
		return target == ErrConnectionLost && strings.Contains(text, "connect")
	case CodeConnect:
		if target == ErrUnreachable {
			return true
		}
		// A missing socket must not match fs.ErrNotExist, which callers take to mean a missing file.
		n, _, ok := osError(text)
		return ok && n != 0 && (target == syscall.Errno(n) || target == fs.ErrPermission && syscall.Errno(n) == syscall.EACCES)
	case CodeVolumeRead, CodeVolumeWrite, 2060:
		n, ok := osReason(text)
		return ok && target == syscall.Errno(n)
	}
	return false
}

// osReason parses the errno at the end of "Read volume '/dev/x' failed, volume id 0, reason 22".
func osReason(text string) (int, bool) {
	_, number, ok := strings.Cut(text, ", reason ")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	return n, ok && err == nil && n > 0
}
