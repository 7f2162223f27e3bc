// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/freeport"
)

// Real specifies the dssserver and dsscmd programs for tests with a real server.
type Real struct {
	Program string
	Command string
	Library string // directory of the libraries that both programs need; may be empty
	CM      string // path of CM's library, for StartStandby
}

// volumeSize is large enough for the data that tests write.
const volumeSize = 512 << 20

// Start creates a DSS instance in dir. Its volume group is stored in a regular file, filled with
// 0xEE to imitate old data. The path of the socket in dir must be shorter than 108 bytes.
func (r Real) Start(dir, group string) (*Server, error) {
	ports, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	key, release, err := reserveKey()
	if err != nil {
		return nil, err
	}
	if err := r.makeGroup(dir, []string{dir}, group, key, ports, ""); err != nil {
		release()
		return nil, err
	}
	s := r.server(dir, r.env(dir))
	s.also = release
	return s, s.Restart()
}

// makeGroup creates a volume group in dir and writes each instance's files to its home directory.
// The inst argument holds additional lines for dss_inst.ini.
func (r Real) makeGroup(dir string, homes []string, group string, key int, ports []int, inst string) error {
	volume := filepath.Join(dir, "volume")
	var nodes []string
	for id, port := range ports {
		nodes = append(nodes, fmt.Sprintf("%d:127.0.0.1:%d", id, port))
	}
	for id, home := range homes {
		inst := fmt.Sprintf("INST_ID=%d\nDSS_NODES_LIST=%s\n_DISK_LOCK_FILE_PATH=%s\nLSNR_PATH=%s\n_LOG_LEVEL=7\n"+
			"_SHM_KEY=%d\nSTORAGE_MODE=DISK\nIO_THREADS=1\nWORK_THREAD_COUNT=2\n%s", id, strings.Join(nodes, ","), dir, home, key, inst)
		for name, text := range map[string]string{"dss_inst.ini": inst, "dss_vg_conf.ini": group + ":" + volume + "\n"} {
			path := filepath.Join(home, "cfg", name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
				return fmt.Errorf("dssstub: %w", err)
			}
		}
	}
	if err := fill(volume); err != nil {
		return fmt.Errorf("dssstub: volume: %w", err)
	}
	if out, err := r.command(homes[0], "cv", "-g", group, "-v", volume, "-s", "2048"); err != nil {
		return fmt.Errorf("dssstub: make the volume group: %w: %s", err, out)
	}
	return nil
}

// server returns a Server for the given home directory, without starting it.
func (r Real) server(home string, env []string) *Server {
	s := &Server{program: r.Program, dir: home, args: []string{"-D", home}, env: env}
	s.ready = func() error { return r.wait(s) }
	return s
}

func (r Real) env(dir string) []string {
	return append(os.Environ(), "DSS_HOME="+dir, "LD_LIBRARY_PATH="+r.Library)
}

func (r Real) command(dir string, args ...string) (string, error) {
	cmd := exec.Command(r.Command, args...)
	cmd.Env = r.env(dir)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// wait polls until the server is open. It cannot watch the server's output, which is buffered.
func (r Real) wait(s *Server) error {
	deadline := time.Now().Add(2 * time.Minute)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		out, err := r.command(s.dir, "getstatus", "-U", s.URL())
		if err == nil && strings.Contains(out, "open") {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("dssstub: %s does not open: %w: %s", s.program, err, out)
		}
		<-tick.C
	}
}

func fill(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	old := bytes.Repeat([]byte{0xee}, 1<<20)
	for n := 0; n < volumeSize && err == nil; n += len(old) {
		_, err = f.Write(old)
	}
	return errors.Join(err, f.Close())
}
