// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package agent

import (
	"bufio"
	"context"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/plan"
)

// The lines with which a host begins a session. Others, such as those of a login script, are skipped.
const (
	mark     = "gausskit-agent "
	ready    = "ready 1" // with the version of the protocol
	send     = "send"    // followed by the system and the machine
	password = "password"
)

// ProgramPath is where the command is installed.
const ProgramPath = "/usr/bin/gausskit"

// Transport runs a command with a POSIX shell on a host, and connects to its standard input and output. If the command
// fails, a read returns the cause. Close may be called during a read or a write, and must end it.
type Transport interface {
	Open(ctx context.Context, destination, command string) (io.ReadWriteCloser, error)
}

// Program is the gausskit command for the hosts.
type Program struct {
	Path, Digest string
	size         int64
}

// ReadProgram identifies the file at path.
func ReadProgram(path string) (Program, error) {
	info, err := os.Stat(path)
	p := Program{Path: path}
	if err == nil {
		p.size = info.Size()
		p.Digest, err = DigestOf(path)
	}
	if err != nil {
		return p, fmt.Errorf("cannot read the gausskit program for the hosts: %w", err)
	}
	return p, nil
}

// Machine returns the name that Go has for an executable's architecture.
func Machine(m elf.Machine) string {
	names := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64", elf.EM_LOONGARCH: "loong64", elf.EM_PPC64: "ppc64le", elf.EM_S390: "s390x"}
	if name, ok := names[m]; ok {
		return name
	}
	return m.String()
}

// runsOn returns an error unless the program was built for a system and a machine, as uname names them.
func (p Program) runsOn(platform string) error {
	const advice = "name a build for that host with the key gausskit"
	system, machine, _ := strings.Cut(platform, " ")
	if system != "Linux" {
		return fmt.Errorf("the host runs %s, but members need Linux", system)
	}
	f, err := elf.Open(p.Path)
	if err != nil {
		return fmt.Errorf("%s is not a program for Linux; %s", p.Path, advice)
	}
	defer f.Close()
	if machine = strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64", "loongarch64", "loong64").Replace(machine); machine != Machine(f.Machine) {
		return fmt.Errorf("the host's architecture is %s, but %s is for %s; %s", machine, p.Path, Machine(f.Machine), advice)
	}
	return nil
}

// asRoot runs its argument as root. The password is tested first, because after a wrong one sudo would wait for more.
const asRoot = `[ "$(id -u)" != 0 ] || exec sh -c "$1"
command -v sudo >/dev/null || { echo "the user $(id -un) is not root, and sudo is not installed" >&2; exit 1; }
! sudo -k -n sh -c : 2>/dev/null || exec sudo -n sh -c "$1"
echo "` + mark + password + `"; IFS= read -r word
printf '%s\n' "$word" | sudo -k -S -p '' sh -c : || { echo "sudo rejects the user $(id -un), or the password" >&2; exit 1; }
echo "` + mark + password + `"; exec sudo -k -S -p '' sh -c "$1"`

// bootstrap serves with the installed program if that is the right one, and otherwise with a temporary copy.
const bootstrap = `trap '' HUP PIPE; umask 022; cd /; export PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin
` + ProgramPath + ` agent %[1]s 2>/dev/null && exit
for parent in /var/tmp /tmp /run /root; do
	dir=$(mktemp -d $parent/gausskit.XXXXXX 2>/dev/null) || continue
	free=$(df -Pk $dir | { read -r _; read -r _ _ _ free _; echo $free; })
	echo '#!/bin/sh' 2>/dev/null >$dir/gausskit && chmod 700 $dir/gausskit && $dir/gausskit 2>/dev/null && [ "$free" -gt %[3]d ] && break
	rm -rf $dir; dir=
done
[ -n "$dir" ] || { echo "none of /var/tmp, /tmp, /run and /root allows programs and has %[3]d KiB free" >&2; exit 1; }
trap 'rm -rf $dir' EXIT
echo "` + mark + send + ` $(uname -sm)"
head -c %[2]d >$dir/gausskit && $dir/gausskit agent %[1]s`

// Session is the connection to one host. It is safe for concurrent use, and sends one request at a time.
type Session struct {
	turn  sync.Mutex
	conn  io.ReadWriteCloser
	lines *bufio.Reader
}

// Dial starts the program on a host. The function sudo returns the user's password for sudo, and may be nil.
func Dial(ctx context.Context, t Transport, destination string, p Program, sudo func() (string, error)) (*Session, error) {
	script := fmt.Sprintf(bootstrap, p.Digest, p.size, p.size>>10+1024)
	oneLine := strings.NewReplacer("do\n", "do ", "\n", "; ") // for a login shell such as tcsh
	conn, err := t.Open(ctx, destination, plan.Quote("sh", "-c", oneLine.Replace(asRoot), "sh", oneLine.Replace(script)))
	if err != nil {
		return nil, err
	}
	s := &Session{conn: conn, lines: bufio.NewReader(conn)}
	defer context.AfterFunc(ctx, s.Close)()
	if err := s.greet(p, sudo); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Session) greet(p Program, sudo func() (string, error)) error {
	for {
		line, err := s.lines.ReadString('\n')
		if err != nil {
			return lost(err)
		}
		_, line, _ = strings.Cut(strings.TrimSpace(line), mark)
		switch word, platform, _ := strings.Cut(line, " "); {
		case line == "":
		case line == ready:
			return nil
		case word == send:
			err = s.upload(p, platform)
		case word == password && sudo == nil:
			err = errors.New("sudo asks for a password; run the command in a terminal, or allow the user NOPASSWD")
		case word == password:
			if line, err = sudo(); err == nil {
				_, err = io.WriteString(s.conn, line+"\n")
			}
		default:
			err = fmt.Errorf("%s is from another release of gausskit than this command", p.Path)
		}
		if err != nil {
			return err
		}
	}
}

func (s *Session) upload(p Program, platform string) error {
	if err := p.runsOn(platform); err != nil {
		return err
	}
	f, err := os.Open(p.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := io.CopyN(s.conn, f, p.size); err != nil {
		return fmt.Errorf("cannot copy gausskit to the host: %w", err)
	}
	return nil
}

func lost(err error) error {
	if errors.Is(err, io.EOF) {
		return errors.New("the connection has ended")
	}
	return err
}

// Call sends a request with its body, which may be nil, and waits for the reply. If ctx ends first, the session is closed.
func (s *Session) Call(ctx context.Context, r Request, body io.Reader) (reply Reply, err error) {
	s.turn.Lock()
	defer s.turn.Unlock()
	defer context.AfterFunc(ctx, s.Close)()
	err = s.exchange(r, body, &reply)
	switch {
	case ctx.Err() != nil:
		return reply, context.Cause(ctx)
	case err != nil:
		s.Close()
		return reply, lost(err)
	case reply.Busy:
		return reply, fmt.Errorf("%w: %s", plan.ErrBusy, reply.Error)
	case reply.Error != "":
		return reply, errors.New(reply.Error)
	}
	return reply, nil
}

func (s *Session) exchange(r Request, body io.Reader, reply *Reply) error {
	err := json.NewEncoder(s.conn).Encode(r)
	if err == nil && body != nil {
		_, err = io.CopyN(s.conn, body, r.Size)
	}
	for err == nil {
		var line []byte
		if line, err = s.lines.ReadBytes('\n'); err == nil && len(line) > 1 {
			return json.Unmarshal(line, reply)
		}
	}
	return err
}

// Close ends the session, which releases the host's lock.
func (s *Session) Close() { _ = s.conn.Close() } // no request depends on the result
