// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dcf"
)

// Defaults and limits of a [Config].
const (
	DefaultLibrary         = "libdcf.so"
	DefaultElectionTimeout = 3 * time.Second
	DefaultFileSize        = 500 << 20

	maxElectionTimeout = 600 * time.Second
	minFileSize        = 10 << 20
	maxFileSize        = 2048 << 20
	maxPath            = 255
)

// Config specifies a DCF group and which of its nodes runs in this process. Optional fields use
// their default when zero.
type Config struct {
	// Group lists the nodes, including this one, using the types of package dcf. It takes effect
	// only while DataDir is empty. After that the library uses the membership stored in DataDir.
	// Use [Log.ChangeGroup] to change the stored membership. Required.
	Group dcf.Config
	// Node is the id of this node in Group. Required.
	Node int
	// DataDir holds the replicated log, and LogDir holds the library's diagnostic logs. They must
	// be absolute paths of two different directories, which are created if missing. A DataDir
	// belongs to one node. Required.
	DataDir, LogDir string

	// Library is the path of libdcf.so, or a file name to search for in GAUSSHOME/lib and then in
	// the linker's search path. Empty means libdcf.so.
	Library string
	// ElectionTimeout is how long a node waits without hearing from the leader before it starts an
	// election, in whole seconds from 1 s to 10 min. 0 means 3 s.
	ElectionTimeout time.Duration
	// Elections determines how the group chooses its leader.
	Elections dcf.ElectionMode
	// FileSize is the size of each preallocated log file, in whole MiB from 10 MiB to 2 GiB. 0
	// means 500 MiB.
	FileSize int64
	// Settings holds further parameters, with the names and units of postgresql.conf, such as
	// "dcf_log_level" and "dcf_mem_pool_max_size". Parameters that have their own field above are
	// rejected.
	Settings dcf.Settings
	// TLS encrypts the traffic between nodes. It must be set on all nodes or on none.
	TLS *TLS

	// Applied is the index of the last entry that the program has already applied, for each stream.
	// Events.Entry receives only later entries. If Applied is not set, the library starts at the
	// first entry that it has.
	Applied map[int]uint64
	// Events holds the callbacks.
	Events Events
}

// TLS holds the paths of a node's certificate files. Only the owner may have read, write or execute
// permission on them; otherwise the library terminates the process.
type TLS struct {
	CA, Cert, Key string // absolute paths, required
	CRL           string // absolute path of a revocation list
	Ciphers       string // OpenSSL cipher names; empty means the library's default
	// Password decrypts the key. The library keeps it until the process exits.
	Password Secret
}

// Secret is a string that appears as "***" in all fmt output and in JSON.
type Secret string

// Format prints "***", or nothing when the secret is empty.
func (s Secret) Format(f fmt.State, _ rune) {
	if s != "" {
		_, _ = f.Write([]byte("***")) // a Formatter cannot return write errors
	}
}

// MarshalText returns "***", or nothing if the secret is empty.
func (s Secret) MarshalText() ([]byte, error) { return fmt.Append(nil, s), nil }

// problems collects the errors in a configuration.
type problems struct{ list []error }

func (p *problems) add(field, format string, args ...any) {
	p.list = append(p.list, fmt.Errorf("dcflog: Config.%s: %w", field, fmt.Errorf(format, args...)))
}

// withDefaults fills in the defaults and reports all problems.
func (c Config) withDefaults() (Config, error) {
	if c.Library == "" {
		c.Library = DefaultLibrary
	}
	if c.ElectionTimeout == 0 {
		c.ElectionTimeout = DefaultElectionTimeout
	}
	if c.FileSize == 0 {
		c.FileSize = DefaultFileSize
	}
	var p problems
	c.checkGroup(&p)
	c.checkPaths(&p)
	if c.ElectionTimeout < time.Second || c.ElectionTimeout > maxElectionTimeout || c.ElectionTimeout%time.Second != 0 {
		p.add("ElectionTimeout", "%v is not a whole number of seconds from 1s to %v", c.ElectionTimeout, maxElectionTimeout)
	}
	if c.Elections > dcf.ElectionDisabled {
		p.add("Elections", "%v is not a valid mode", c.Elections)
	}
	if c.FileSize < minFileSize || c.FileSize > maxFileSize || c.FileSize%(1<<20) != 0 {
		p.add("FileSize", "%d is not a whole number of MiB from 10 MiB to 2 GiB", c.FileSize)
	}
	if err := checkSettings(c.Settings); err != nil {
		p.add("Settings", "%w", err)
	}
	return c, errors.Join(p.list...)
}

// checkGroup checks the group, but skips the rules of [dcf.Config.Check] that apply only to an
// openGauss server: at least three voters, at most ten nodes, and no stream other than stream 1.
func (c Config) checkGroup(p *problems) {
	if _, err := dcf.Parse(c.Group.String()); err != nil {
		p.add("Group", "%w", err)
		return
	}
	for _, problem := range c.Group.Check() {
		switch problem.Reason {
		case dcf.ReasonFewVoters, dcf.ReasonStreamUnused:
		case dcf.ReasonTooManyNodes:
			if n := len(c.Group.Nodes); n > dcf.MaxNodesPerStream {
				p.add("Group", "%w", problem)
			}
		default:
			p.add("Group", "%w", problem)
		}
	}
	if !slices.ContainsFunc(c.Group.Nodes, func(n dcf.Node) bool { return n.ID == c.Node }) {
		p.add("Node", "%d is not in Group", c.Node)
	}
	streams := c.Group.Streams()
	for stream := range c.Applied {
		if !slices.Contains(streams, stream) {
			p.add("Applied", "stream %d is not in Group", stream)
		}
	}
}

// checkPaths rejects paths that the library mishandles. With an empty path it would use the root of
// the file system, and with some other paths it would terminate the process.
func (c Config) checkPaths(p *problems) {
	dirs := [...]struct{ field, path string }{{"DataDir", c.DataDir}, {"LogDir", c.LogDir}}
	for _, d := range dirs {
		switch clean := filepath.Clean(d.path); {
		case d.path == "":
			p.add(d.field, "missing")
		case !filepath.IsAbs(d.path) || clean == "/":
			p.add(d.field, "want the absolute path of a directory, not %q", d.path)
		case len(d.path) > maxPath || strings.ContainsRune(d.path, 0):
			p.add(d.field, "want at most %d bytes, none of them zero", maxPath)
		}
	}
	if c.DataDir != "" && filepath.Clean(c.DataDir) == filepath.Clean(c.LogDir) {
		p.add("LogDir", "is DataDir")
	}
	if c.TLS == nil {
		return
	}
	if strings.ContainsRune(string(c.TLS.Password)+c.TLS.Ciphers, 0) {
		p.add("TLS", "Password or Ciphers contains a NUL byte")
	}
	for _, f := range c.TLS.files() {
		if f.path == "" && f.field == "CRL" {
			continue
		}
		if !filepath.IsAbs(f.path) || len(f.path) > maxPath {
			p.add("TLS."+f.field, "want an absolute path of at most %d bytes, not %q", maxPath, f.path)
			continue
		}
		if err := private(f.path); err != nil {
			p.add("TLS."+f.field, "%w", err)
		}
	}
}

// private checks the permissions of a file in the same way as the library's
// cs_ssl_verify_file_stat.
func private(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return &fs.PathError{Op: "check", Path: path, Err: errors.New("not a file")}
	case info.Mode().Perm()&0o177 != 0:
		return &fs.PathError{Op: "check", Path: path, Err: fmt.Errorf("the file has mode %v, want 0600 or stricter", info.Mode().Perm())}
	}
	return nil
}

type tlsFile struct{ field, param, path string }

func (t *TLS) files() []tlsFile {
	return []tlsFile{{"CA", "SSL_CA", t.CA}, {"Cert", "SSL_CERT", t.Cert}, {"Key", "SSL_KEY", t.Key}, {"CRL", "SSL_CRL", t.CRL}}
}

// fields maps the parameters that Settings must not contain to their Config fields.
var fields = map[string]string{ // read-only
	dcf.ParamConfig: "Group", dcf.ParamNodeID: "Node", dcf.ParamDataPath: "DataDir", dcf.ParamLogPath: "LogDir",
	dcf.ParamElection: "ElectionTimeout", dcf.ParamElectionMode: "Elections", "dcf_ssl": "TLS",
}

// checkSettings finds names and values that cannot be passed to the library.
func checkSettings(s dcf.Settings) error {
	var errs []error
	for name, value := range s {
		p, ok := dcf.ParamByName(name)
		switch {
		case fields[name] != "":
			errs = append(errs, fmt.Errorf("%s: use Config.%s", name, fields[name]))
		case !ok || p.Library == "":
			errs = append(errs, fmt.Errorf("%s: not a parameter of the library", name))
		default:
			errs = append(errs, p.Check(value))
		}
	}
	// Check the settings together too, for example that a pool's initial size does not exceed its
	// maximum.
	if errors.Join(errs...) == nil {
		with := dcf.Settings{}
		for _, p := range params(s) {
			with[p.name] = p.value
		}
		errs = append(errs, with.Check().Err())
	}
	return errors.Join(errs...)
}

// param is a parameter for dcf_set_param. The name field holds the name used in postgresql.conf, or
// the library's name for a parameter that postgresql.conf does not have.
type param struct {
	name, library, value string
	given                bool // set by the user, so it is an error if the library rejects it
}

// own holds the library's defaults where they differ from those of an openGauss server.
var own = map[string]string{"dcf_mem_pool_max_size": "256", "dcf_stg_pool_max_size": "200", "dcf_mec_pool_max_size": "100"} // read-only

// params returns all parameters that have a name in postgresql.conf and no field in Config. All of
// them are passed to the library at every start, because the library would otherwise keep the
// values of a node that ran earlier in this process.
func params(s dcf.Settings) []param {
	var list []param
	for p := range dcf.Params() {
		if p.Library == "" || fields[p.Name] != "" {
			continue
		}
		value, given := s[p.Name]
		if !given {
			if value = own[p.Name]; value == "" {
				value = p.Default
			}
		}
		list = append(list, param{p.Name, p.Library, value, given})
	}
	return list
}

// params returns all parameters of the node.
func (c Config) params() []param {
	list := params(c.Settings)
	add := func(library, value string, given bool) { list = append(list, param{library, library, value, given}) }
	add("DATA_PATH", filepath.Clean(c.DataDir), true)
	add("LOG_PATH", filepath.Clean(c.LogDir), true)
	add("ELECTION_TIMEOUT", strconv.Itoa(int(c.ElectionTimeout/time.Second)), true)
	add("RUN_MODE", c.Elections.Setting(), true)
	add("DATA_FILE_SIZE", strconv.FormatInt(c.FileSize>>20, 10), c.FileSize != DefaultFileSize)
	tls := c.TLS
	if tls == nil {
		tls = &TLS{}
	}
	for _, f := range tls.files() {
		add(f.param, f.path, f.path != "")
	}
	add("SSL_CIPHER", tls.Ciphers, tls.Ciphers != "")
	if tls.Password != "" {
		add("SSL_PWD_PLAINTEXT", string(tls.Password), true)
	}
	return list
}

// maxEntry returns the maximum entry size, which is a quarter of the message memory pool.
func (c Config) maxEntry() int {
	for _, p := range params(c.Settings) {
		if p.library == "MEM_POOL_MAX_SIZE" {
			if mib, err := strconv.Atoi(p.value); err == nil {
				return min(mib<<20/4, 1<<31-1)
			}
		}
	}
	return 0
}
