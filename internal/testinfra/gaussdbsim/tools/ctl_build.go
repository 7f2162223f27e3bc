// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
	"github.com/gausskit/gausskit/replconn"
)

// builder holds the state of one "gs_ctl build" run.
type builder struct {
	*ctl
	kind     string // full, incremental, standby_full ...
	mode     opengauss.BuildMode
	cross    bool // the build copies from the other cluster
	incr     bool
	dcf      bool
	conn     net.Conn
	rd       *bufio.Reader
	source   server.Identity
	port     int
	standbys bool // the build copies from a standby
}

// message is an error with the real program's text.
type message string

// Error returns the text.
func (m message) Error() string { return string(m) }

const errUnreachable = message("could not connect to server.")

// build is "gs_ctl build".
func (c *ctl) build() int {
	kind := c.flags["b"]
	if kind == "copy_secure_files" {
		return c.copySecureFiles()
	}
	if kind == "copy_upgrade_file" {
		c.log(" build mode %q is not supported by the simulated openGauss", kind)
		return 1
	}
	known := []string{"full", "incremental", "standby_full", "cross_cluster_full", "cross_cluster_incremental", "cross_cluster_standby_full", "check"}
	auto := true
	for _, k := range known {
		auto = auto && kind != k
	}
	first := kind
	if auto {
		first = "incremental"
	}
	if m := c.flags["M"]; m != "" && m != "standby" && m != "cascade_standby" && m != "hadr_main_standby" {
		c.log(" the parameter of build is not recognized")
		return 1
	}
	b := &builder{ctl: c, dcf: c.isDCF()}
	b.choose(first)
	c.log("gs_ctl %s ,datadir is %s", b.title(), c.dir)
	if !c.lock("build") {
		return 1
	}
	if b.dcf && b.incr {
		c.log("%s failed: only full build is supported in dcf mode.", b.title())
		return 1
	}
	if code := b.prepare(); code != 0 || kind == "check" {
		return code
	}
	for attempt := 1; ; attempt++ {
		err := b.attempt()
		if err == nil {
			break
		}
		// Fall back to a full build, unless the source is unreachable and that build would fail
		// too.
		if auto && b.incr && !errors.Is(err, errUnreachable) {
			if attempt < 3 && !errors.Is(err, errNoCommon) {
				continue
			}
			b.choose("full")
			continue
		}
		if auto && attempt < 3 && errors.Is(err, errUnreachable) {
			continue
		}
		b.program = "gs_ctl"
		c.log("%v", err)
		if !b.incr {
			c.log("%s failed(%s).", b.title(), c.dir)
		}
		return 1
	}
	b.program = "gs_ctl"
	if _, quiet := c.flags["q"]; quiet {
		return b.putPID(0)
	}
	mode := c.flags["M"]
	if mode == "" {
		mode = "standby"
	}
	if code := c.launch([]string{"-M", mode}); code != 0 {
		return code
	}
	return b.putPID(0)
}

// attempt tries a build. If no source is given for standby_full, the real program first searches
// the other cluster (DoStandbyBuild).
func (b *builder) attempt() (err error) {
	kinds := []string{b.kind}
	if _, named := b.flags["C"]; b.kind == "standby_full" && !named {
		const abroad = "cross_cluster_incremental"
		kinds = []string{abroad, abroad, abroad, b.kind, "cross_cluster_full", "cross_cluster_standby_full"}
	}
	for _, kind := range kinds {
		b.choose(kind)
		if err = b.once(); err == nil {
			return nil
		}
		if b.conn != nil {
			b.conn.Close()
		}
	}
	return err
}

func (b *builder) choose(kind string) {
	modes := map[string]opengauss.BuildMode{
		"full":                       opengauss.BuildFull,
		"incremental":                opengauss.BuildIncremental,
		"standby_full":               opengauss.BuildStandbyFull,
		"cross_cluster_full":         opengauss.BuildCrossClusterFull,
		"cross_cluster_incremental":  opengauss.BuildCrossClusterIncremental,
		"cross_cluster_standby_full": opengauss.BuildCrossClusterStandbyFull,
		"check":                      opengauss.BuildCheck,
	}
	b.kind, b.mode = kind, modes[kind]
	b.cross = strings.HasPrefix(kind, "cross_cluster_")
	b.incr = strings.HasSuffix(kind, "incremental")
	b.standbys = strings.HasSuffix(kind, "standby_full")
}

func (b *builder) title() string { return strings.ReplaceAll(b.kind, "_", " ") + " build" }

func (b *builder) putPID(pid int) int {
	path := b.dir.Path(datadir.BuildPID)
	if err := b.dir.Write(datadir.BuildPID, fmt.Append(nil, pid)); err != nil {
		b.log("fopen build pid file %q failed: %v", path, err)
		return 1
	}
	for _, done := range []string{"fopen", "fprintf", "fsync"} {
		b.log("%s build pid file %q success", done, path)
	}
	return 0
}

// prepare checks the role of a running server and stops it.
func (b *builder) prepare() int {
	if code := b.putPID(os.Getpid()); code != 0 {
		return code
	}
	p, err := b.dir.ReadPID()
	if err == nil && b.dir.IsServer(p.PID) {
		role := b.role()
		if _, given := b.flags["C"]; role != roleStandby && role != roleCascade && !given && role != "" {
			b.log("The local server run as %s,build cannot be executed.", role)
			return 1
		}
		if b.incr {
			delete(b.flags, "m")
		} else {
			b.flags["m"] = "immediate"
		}
		if code := b.halt(p); code != 0 {
			return code
		}
	} else {
		b.log("stop failed, killing gaussdb by force ...")
		b.log(`command [ps c -eo pid,euid,cmd | grep gaussdb | grep -v grep | awk '{if($2 == curuid && $1!="-n") print "/proc/"$1"/cwd"}' curuid=`+"`id -u`"+
			`| xargs ls -l | awk '{if ($NF=="%s")  print $(NF-2)}' | awk -F/ '{print $3 }' | xargs kill -9 >/dev/null 2>&1 ] path: [%s] `, b.dir, b.dir)
		b.log("server stopped")
	}
	return 0
}

// once makes one build attempt.
func (b *builder) once() error {
	if !b.incr {
		if wd, err := os.Getwd(); err == nil {
			b.log("current workdir is (%s).", wd)
		}
		if err := b.progress(0, 0, 0); err != nil {
			return err
		}
		b.log("set gaussdb state file when full build build:db state(BUILDING_STATE), server mode(STANDBY_MODE), build mode(%s).", "FULL_BUILD")
	}
	b.node = b.setting("pgxc_node_name")
	if err := b.connectSource(); err != nil {
		return err
	}
	defer b.conn.Close()
	if b.incr {
		return b.rewind()
	}
	return b.copyAll()
}

// channels returns the replication channels to try when searching for the source server.
func (b *builder) channels() []replconn.ServerChannel {
	if text, ok := b.flags["C"]; ok {
		ch, ok := replconn.ParseGsCtl(text).Effective()
		if !ok {
			return nil
		}
		return []replconn.ServerChannel{ch}
	}
	prefix := "replconninfo"
	if b.cross {
		prefix = "cross_cluster_replconninfo"
	}
	var all []replconn.ServerChannel
	for n := 1; n <= replconn.SlotsPerKind; n++ {
		text := b.setting(fmt.Sprintf("%s%d", prefix, n))
		if text == "" {
			continue
		}
		if ch, ok := replconn.ParseGsCtl(text).Effective(); ok {
			all = append(all, ch)
		}
	}
	return all
}

// connectSource connects to the server to copy from: a standby for a standby_full build, and the
// primary otherwise.
func (b *builder) connectSource() error {
	b.log("Get repl_auth_mode is  and repl_uuid is ")
	for _, ch := range b.channels() {
		conn, err := b.dial(ch)
		if err != nil {
			b.log("build connection to %s failed cause could not connect to server: Operation now in progress\n"+
				"\tIs the server running on host %q and accepting\n\tTCP/IP connections on port %d?\n.", ch.RemoteHost, ch.RemoteHost, ch.RemotePort)
			b.log("build try host(%s) port(%d) failed", ch.RemoteHost, ch.RemotePort)
			continue
		}
		b.conn = conn
		b.rd = bufio.NewReader(conn)
		b.port = int(ch.RemotePort)
		if err := b.identify(); err != nil {
			conn.Close()
			b.log("build try host(%s) port(%d) failed", ch.RemoteHost, ch.RemotePort)
			continue
		}
		b.log("build try host(%s) port(%d) success", ch.RemoteHost, ch.RemotePort)
		return nil
	}
	return errUnreachable
}

// dial connects to a source server. If -U and -P were given, it logs in with those credentials, as
// a main standby does.
func (b *builder) dial(ch replconn.ServerChannel) (net.Conn, error) {
	ctx := context.Background()
	if b.flags["U"] != "" && b.flags["P"] != "" {
		conn, err := b.ctl.abroad(ctx, ch)
		if err != nil {
			return nil, err
		}
		if err := conn.Close(ctx); err != nil {
			return nil, err
		}
	}
	return server.DialReplication(ctx, ch, b.node)
}

func (b *builder) identify() error {
	if err := b.conn.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		return err
	}
	if err := server.WriteFrame(b.conn, server.FrameIdentify, nil); err != nil {
		return err
	}
	kind, body, err := server.ReadFrame(b.rd)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, &b.source); err != nil || kind != server.FrameIdentify {
		return fmt.Errorf("unexpected answer %q", kind)
	}
	want := rolePrimary
	if b.standbys {
		want = roleStandby
	}
	if b.source.Role != want && !(b.source.Role == roleNormal && want == rolePrimary) {
		return fmt.Errorf("the source is %s", b.source.Role)
	}
	return nil
}

// progress writes gaussdb.state; total and done are in kB.
func (b *builder) progress(done, total uint64, percent int32) error {
	st, err := b.dir.ReadState()
	if err != nil {
		st = opengauss.StateFile{}
	}
	st.Mode, st.Channels = opengauss.ModeStandby, int32(len(b.channels()))
	for n := int32(0); n < 10; n++ {
		if (opengauss.StateFile{State: n}).DBState() == opengauss.StateBuilding {
			st.State = n
		}
	}
	st.Build = opengauss.BuildInfo{Mode: b.mode, Done: done, Total: total, Percent: percent, Remaining: -1}
	st.Rebuild = opengauss.RebuildNone
	return b.dir.WriteState(st)
}

// mark marks the data directory as incomplete.
func (b *builder) mark() error {
	_ = os.Remove(b.dir.Path(datadir.BuildDone)) // left by an earlier build
	return b.dir.Write(datadir.BuildStart, nil)
}

func (b *builder) unmark() error {
	return os.Rename(b.dir.Path(datadir.BuildStart), b.dir.Path(datadir.BuildDone))
}
