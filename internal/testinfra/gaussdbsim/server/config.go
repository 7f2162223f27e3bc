// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/startcheck"
	"github.com/gausskit/gausskit/replconn"
)

// errConfig means that the configuration prevents the server from starting.
var errConfig = errors.New("configuration file contains errors")

// defaults holds the default values of parameters that package conf does not define.
var defaults = map[string]string{
	"server_version":                      "9.2.4",
	"server_version_num":                  "90204",
	"server_encoding":                     "UTF8",
	"client_encoding":                     "UTF8",
	"datestyle":                           "ISO, MDY",
	"intervalstyle":                       "postgres",
	"timezone":                            "UTC",
	"log_timezone":                        "UTC",
	"standard_conforming_strings":         "on",
	"integer_datetimes":                   "on",
	"search_path":                         "\"$user\",public",
	"default_transaction_isolation":       "read committed",
	"transaction_isolation":               "read committed",
	"transaction_read_only":               "off",
	"default_transaction_read_only":       "off",
	"statement_timeout":                   "0",
	"lock_timeout":                        "0",
	"application_name":                    "",
	"extra_float_digits":                  "0",
	"client_min_messages":                 "notice",
	"bytea_output":                        "hex",
	"password_encryption_type":            "2",
	"auth_iteration_count":                "10000",
	"unix_socket_directory":               "",
	"listen_addresses":                    "localhost",
	"port":                                "5432",
	"max_connections":                     "200",
	"log_directory":                       "pg_log",
	"ssl":                                 "off",
	"ssl_cert_file":                       "server.crt",
	"ssl_key_file":                        "server.key",
	"pgxc_node_name":                      "",
	"dcf_config":                          "",
	"idle_in_transaction_session_timeout": "0",
	"upgrade_mode":                        "0",
	"session_timeout":                     "600",
	"work_mem":                            "64MB",
	"temp_tablespaces":                    "",
	"failed_login_attempts":               "10",
	"working_version_num":                 "93060",
	"wal_level":                           "hot_standby",
	"fsync":                               "on",
	"archive_mode":                        "off",
	"archive_command":                     "%p %f",
	"archive_dest":                        "",
	"checkpoint_segments":                 "64",
	"block_size":                          "8192",
	"lc_monetary":                         "C",
	"zero_damaged_pages":                  "off",
	"lockwait_timeout":                    "20min",
}

// config holds the settings from postgresql.conf. Settings that need a restart keep the value that
// they had when the server started.
type config struct {
	path    string
	release Release

	mu      sync.RWMutex
	now     conf.Settings
	atStart conf.Settings
}

func loadConfig(path string, r Release) (*config, error) {
	c := &config{path: path, release: r}
	s, err := c.read(true)
	if err != nil {
		return nil, err
	}
	c.now, c.atStart = s, s
	return c, nil
}

func (c *config) read(starting bool) (conf.Settings, error) {
	f, err := conf.Load(c.path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errConfig, err)
	}
	s := f.Effective()
	for _, p := range conf.Lint(f, c.release.Parameters()) {
		switch {
		case !p.Reason.IsFatal():
		case p.Reason == conf.ReasonValue && !starting:
			if old, ok := c.now[strings.ToLower(p.Name)]; ok {
				s[strings.ToLower(p.Name)] = old
			} else {
				delete(s, strings.ToLower(p.Name))
			}
		default:
			return nil, fmt.Errorf("%w: %s", errConfig, p)
		}
	}
	for _, name := range []string{"timezone", "log_timezone"} {
		if zone, set := s[name]; set && !isTimeZone(zone) {
			if starting {
				return nil, fmt.Errorf("invalid value for parameter %q: %q", name, zone)
			}
			s[name] = c.now[name]
			if s[name] == "" {
				delete(s, name)
			}
		}
	}
	if _, err := parseSyncNames(s["synchronous_standby_names"]); err != nil {
		if starting {
			return nil, fmt.Errorf("%w: %w", errConfig, err)
		}
		s["synchronous_standby_names"] = c.now["synchronous_standby_names"]
	}
	return s, nil
}

// isTimeZone stands for the checks of strings that only the server can do. It knows no cities.
func isTimeZone(name string) bool {
	region, _, _ := strings.Cut(strings.ToLower(name), "/")
	return slices.Contains([]string{"utc", "gmt", "prc", "etc", "africa", "america", "asia", "australia", "europe", "pacific"}, region)
}

// Show is "gaussdb -C name". It reads the configuration as a start does, and prints one value.
func Show(o Options, name string, stdout, stderr io.Writer) int {
	c, err := loadConfig(filepath.Join(o.Dir, "postgresql.conf"), o.Release)
	if err != nil {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  %v\n", err)
		return 1
	}
	fmt.Fprintln(stdout, c.text(name))
	return 0
}

// refuseUnbuilt ends a start on an unfinished build. Like the real server, it first compares the settings with each other.
func refuseUnbuilt(o Options, stderr io.Writer) int {
	if c, _ := conf.Load(filepath.Join(o.Dir, "postgresql.conf")); c != nil { // a build may have left no file
		values := c.Effective()
		maps.Copy(values, o.Set)
		if found := (startcheck.Values{Settings: values}).Conflicts(); len(found) > 0 {
			fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  %s: %s\n", found[0].Name, found[0].Problem)
			return 1
		}
	}
	fmt.Fprintln(stderr, "gaussdb: Uncompleted build is detected")
	return 2
}

// reload rereads postgresql.conf. If the file has an error, the current settings stay in effect.
func (c *config) reload() error {
	lock, err := lockConf(c.path)
	if err != nil {
		return err
	}
	defer lock.Close()
	s, err := c.read(false)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = s
	return nil
}

// get returns the value of a parameter.
func (c *config) get(name string) (string, bool) {
	name = strings.ToLower(name)
	p, described := conf.ParamByName(name)
	c.mu.RLock()
	defer c.mu.RUnlock()
	from := c.now
	if described && p.Apply == conf.ApplyRestart || name == "port" || name == "listen_addresses" || name == "pgxc_node_name" {
		from = c.atStart
	}
	if v, ok := from[name]; ok {
		return v, true
	}
	if described {
		return p.Default, true
	}
	if v, ok := defaults[name]; ok {
		return v, true
	}
	for range conf.Known(name).All() {
		return "", true
	}
	return "", false
}

// names returns the parameters that the loaded file sets.
func (c *config) names() []string {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Sorted(maps.Keys(c.now))
}

// isSet reports whether the loaded file sets a parameter.
func (c *config) isSet(name string) bool {
	p, described := conf.ParamByName(name)
	c.mu.RLock()
	defer c.mu.RUnlock()
	from := c.now
	if described && p.Apply == conf.ApplyRestart {
		from = c.atStart
	}
	_, ok := from[name]
	return ok
}

func (c *config) text(name string) string {
	v, _ := c.get(name)
	return v
}

func (c *config) bool(name string) bool { return isOn(c.text(name)) }

func isOn(v string) bool {
	switch strings.ToLower(v) {
	case "on", "true", "yes", "1", "t", "y":
		return true
	}
	return false
}

func (c *config) int(name string) int {
	n, err := strconv.Atoi(c.text(name))
	if err != nil {
		return 0
	}
	return n
}

// duration returns a time parameter, or fallback if it is not set.
func (c *config) duration(name string, fallback time.Duration) time.Duration {
	p, ok := conf.ParamByName(name)
	if !ok {
		return fallback
	}
	v, err := p.Parse(c.text(name))
	if err != nil || v.Duration() <= 0 {
		return fallback
	}
	return v.Duration()
}

// channels returns the configured replication channels, numbered from 1.
func (c *config) channels() map[int]replconn.ServerChannel { return c.channelsOf("replconninfo") }

// heartbeats reports whether the server runs a heartbeat thread, which it does if any channel has
// heartbeat ports.
func (c *config) heartbeats() bool {
	for _, ch := range c.channels() {
		if ch.LocalHeartbeatPort != 0 && ch.RemoteHeartbeatPort != 0 {
			return true
		}
	}
	return false
}

// connections returns static_connections, which includes channels to another cluster.
func (c *config) connections() int {
	return len(c.channels()) + len(c.channelsOf("cross_cluster_replconninfo"))
}

func (c *config) channelsOf(prefix string) map[int]replconn.ServerChannel {
	out := map[int]replconn.ServerChannel{}
	for n := 1; n <= replconn.SlotsPerKind; n++ {
		text := c.text(prefix + strconv.Itoa(n))
		if text == "" {
			continue
		}
		if ch, ok := replconn.ParseServer(text).Effective(); ok {
			out[n] = ch
		}
	}
	return out
}

// nodeName returns the name under which the server connects to its upstream.
func (c *config) nodeName() string {
	if n := c.text("application_name"); n != "" {
		return n
	}
	return c.text("pgxc_node_name")
}
