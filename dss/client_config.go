// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Defaults of a [ClientConfig].
const (
	DefaultThreads        = 4
	DefaultConnectTimeout = 5 * time.Second
	DefaultStartTimeout   = 10 * time.Second

	maxThreads = 256     // each thread uses one server session; the server allows 8192 by default
	slotBytes  = 1 << 20 // maximum data per request; longer reads and writes are split
)

// HelperCommand specifies how to start the helper process. dssapi.Helper in package dss/dssapi
// returns one for the current program. The helper can be any program that was built with cgo and
// calls dssapi.Helper at the start of main. If the helper is a separate program, the program that
// uses the Client does not need cgo.
type HelperCommand struct {
	Path string   // path of the program
	Args []string // its arguments, excluding the program name
	Env  []string // additional environment variables, as name=value
}

// Loader loads libdssapi into this process. Use dssapi.Load of package dss/dssapi.
type Loader func(Loading) error

// Loading is the opaque request that is passed to a [Loader].
type Loading struct{ *loading }

type loading = dsscall.Loading

// LogLine is a line of the library's log.
type LogLine struct {
	Debug  bool     // from the debug log rather than the run log
	Level  LogLevel // the severity
	File   string   // the library's source file
	Line   int
	Module string
	Text   string
}

// LogLevel is the severity of a line in the library's log.
type LogLevel uint8

// The log levels.
const (
	LogError LogLevel = iota
	LogWarning
	LogInfo
	numLogLevels
)

var logLevelNames = [numLogLevels]string{"error", "warning", "info"}

// String returns "error", "warning" or "info".
func (l LogLevel) String() string { return enum.Name(l, logLevelNames[:]) }

// ClientConfig configures a [Client]. Optional fields use their default when zero.
type ClientConfig struct {
	// Server is the server's address: "UDS:" followed by the path of its socket. Either Server or
	// Home is required.
	Server string
	// Home is the DSS_HOME of the instance. If the Server field is empty, it is derived from LSNR_PATH
	// in the instance's dss_inst.ini. If VolumeGroups is empty, it is read from the instance's
	// dss_vg_conf.ini.
	Home string
	// VolumeGroups lists the volume groups that [Client.FS] shows in its root directory. The names
	// must be given here, without the leading "+", because the library cannot list volume groups.
	VolumeGroups []string
	// Library is the path of libdssapi.so, or a file name to search for in GAUSSHOME/lib and then
	// in the linker's search path. Empty means libdssapi.so.
	Library string
	// Helper is the command that [Open] runs to start the helper process. It is required for Open.
	Helper HelperCommand
	// Threads is the maximum number of concurrent calls, from 1 to 256. Each thread has a
	// connection to the server and two descriptors per volume. 0 means 4.
	Threads int
	// Timeout limits each call, unless its context has an earlier deadline. It also applies to
	// methods that take no context. 0 means 30 s.
	Timeout time.Duration
	// ConnectTimeout is how long the library waits for a server that does not respond to a new
	// connection. It tries three times. 0 means 5 s, and the minimum is 1 ms.
	ConnectTimeout time.Duration
	// StartTimeout is how long the helper may take to load the library. 0 means 10 s.
	StartTimeout time.Duration
	// LogHome is the directory for the library's own log files, which it writes to DSS/run and
	// DSS/debug. Empty means no log files.
	LogHome string
	// LogLevel selects what the library logs, as the bits of _LOG_LEVEL. 0 means 7: errors,
	// warnings and information in the run log.
	LogLevel uint32
	// Log receives the library's log lines, including the last message before the library
	// terminates the process. Log is called from a single goroutine. Lines are dropped if the
	// callback is too slow.
	Log func(LogLine)
}

// withDefaults fills in the defaults and reports all problems.
func (c ClientConfig) withDefaults(inProcess bool) (ClientConfig, error) {
	var errs []error
	bad := func(field, format string, args ...any) {
		errs = append(errs, fmt.Errorf("dss: ClientConfig.%s: %s", field, fmt.Sprintf(format, args...)))
	}
	c.Threads = cmp.Or(c.Threads, DefaultThreads)
	c.Timeout = cmp.Or(c.Timeout, DefaultTimeout)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, DefaultConnectTimeout)
	c.StartTimeout = cmp.Or(c.StartTimeout, DefaultStartTimeout)
	c.LogLevel = cmp.Or(c.LogLevel, 7)
	if c.Home != "" {
		if err := c.readHome(); err != nil {
			errs = append(errs, err)
		}
	}
	socket, ok := strings.CutPrefix(c.Server, "UDS:")
	switch {
	case c.Server == "" && c.Home == "":
		bad("Server", "missing; it is required unless Home is set")
	case c.Server != "" && (!ok || !path.IsAbs(socket)):
		bad("Server", "want UDS: and an absolute path, not %q", c.Server)
	case len(socket) > MaxSocketPath:
		bad("Server", "the path is %d bytes long; the maximum is %d", len(socket), MaxSocketPath)
	}
	if !inProcess && c.Helper.Path == "" {
		bad("Helper", "missing: call dssapi.Helper at the start of main, or specify a program that calls it")
	}
	if c.Threads < 1 || c.Threads > maxThreads {
		bad("Threads", "%d is not between 1 and %d", c.Threads, maxThreads)
	}
	for _, d := range [...]struct {
		name string
		d    time.Duration
	}{{"Timeout", c.Timeout}, {"ConnectTimeout", c.ConnectTimeout}, {"StartTimeout", c.StartTimeout}} {
		if d.d < time.Millisecond {
			bad(d.name, "%v is shorter than 1ms", d.d)
		}
	}
	if c.ConnectTimeout > 24*time.Hour {
		bad("ConnectTimeout", "%v is longer than 24h", c.ConnectTimeout)
	}
	for _, field := range [...]struct{ name, value string }{{"Server", c.Server}, {"Library", c.Library}, {"LogHome", c.LogHome}} {
		if strings.Contains(field.value, "\x00") {
			bad(field.name, "contains a NUL byte")
		}
	}
	for _, name := range c.VolumeGroups {
		if name == "" || strings.ContainsAny(name, "+/\x00") {
			bad("VolumeGroups", "%q is not a valid name", name)
		}
	}
	return c, errors.Join(errs...)
}

// readHome fills in unset fields from the instance's files.
func (c *ClientConfig) readHome() error {
	if c.Server == "" {
		inst, err := OpenInst(InstPath(c.Home))
		if err != nil {
			return err
		}
		socket, err := inst.Socket()
		if err != nil {
			return err
		}
		c.Server = "UDS:" + socket
	}
	if len(c.VolumeGroups) > 0 {
		return nil
	}
	vgs, err := OpenVGs(VGsPath(c.Home))
	if err != nil {
		return err
	}
	for _, g := range vgs.Groups() {
		c.VolumeGroups = append(c.VolumeGroups, g.Name)
	}
	return nil
}

// settings returns the settings that are passed to the library.
func (c ClientConfig) settings() dsscall.Settings {
	return dsscall.Settings{
		Library: c.Library, Server: c.Server, ConnectTimeout: c.ConnectTimeout,
		LogHome: c.LogHome, LogLevel: c.LogLevel, LogFD: -1, Threads: c.Threads, Slot: slotBytes,
	}
}
