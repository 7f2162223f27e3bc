// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Configuration sync: an upstream sends its postgresql.conf, and the standby replaces its own file
// with it, except for the member-specific lines (walsender.cpp: SendConfigFile; walreceiver.cpp:
// ProcessConfigFileMessage).

// The values of sync_config_strategy. Each server uses the value that it was started with. The
// upstream's value decides whether it sends the file on a reload, and the standby's value decides
// whether it requests the file when it connects. A standby always accepts a file that it receives.
const (
	syncAll  = "all_node"
	syncSync = "only_sync_node"
	syncNone = "none_node"
)

// confPause is the minimum time that a WAL sender waits before it sends postgresql.conf again.
const confPause = time.Second

// confAgain is how long a WAL sender waits before retrying if postgresql.conf is locked.
const confAgain = 20 * time.Millisecond

// maxOwnLine is the maximum length of a member-specific line, including the newline
// (MAX_PARAM_LEN).
const maxOwnLine = 1024

// askConf requests the upstream's postgresql.conf. A standby calls it each time it connects.
func (r *receiver) askConf(conn net.Conn) error {
	if r.s.cfg.text("sync_config_strategy") == syncNone {
		return nil
	}
	return WriteFrame(conn, FrameAskConf, nil)
}

// sendConf sends postgresql.conf to the standby unless it is locked, for example by another sender.
func (snd *sender) sendConf() (sent bool, err error) {
	s := snd.s
	lock, err := lockConf(s.cfg.path)
	if err != nil {
		s.out.printf("get lock failed when send gaussdb config file to the peer.")
		return false, nil
	}
	text, err := os.ReadFile(s.cfg.path)
	if err = errors.Join(err, lock.Close()); err != nil {
		return false, err
	}
	lines := confLines(string(text))
	for _, name := range memberOwn {
		if i := findOption(lines, name); i >= 0 && !isComment(lines[i]) {
			lines[i] = "#" + lines[i]
		}
	}
	out := []byte(strings.Join(lines, ""))
	s.out.printf("walsender send config file size :%d", len(out))
	return true, snd.send(FrameConf, out)
}

// shareConf sends postgresql.conf to the standby after each reload, until ctx is done.
func (snd *sender) shareConf(ctx context.Context) {
	s := snd.s
	var last time.Time
	for {
		select {
		case <-snd.reloaded:
		case <-ctx.Done():
			return
		}
		if !s.sharesConfWith(snd) {
			continue
		}
		for wait, sent := time.Until(last.Add(confPause)), false; !sent; wait = confAgain {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
				return
			}
			var err error
			if sent, err = snd.sendConf(); err != nil {
				return
			}
		}
		last = time.Now()
	}
}

// sharesConfWith reports whether this server sends its postgresql.conf to the given standby.
func (s *Server) sharesConfWith(snd *sender) bool {
	switch s.cfg.text("sync_config_strategy") {
	case syncAll:
		return true
	case syncSync:
		groups, err := parseSyncNames(s.cfg.text("synchronous_standby_names"))
		s.mu.Lock()
		defer s.mu.Unlock()
		_, priority := place(groups, snd.name)
		return err == nil && priority > 0
	}
	return false
}

// wakeSenders notifies all senders of a reload.
func (s *Server) wakeSenders() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for snd := range s.mu.senders {
		select {
		case snd.reloaded <- struct{}{}:
		default: // the previous notification is still pending
		}
	}
}

// takeConf replaces the standby's postgresql.conf with the one from the upstream and reloads it. On
// failure, the standby keeps its own file.
func (r *receiver) takeConf(theirs []byte) {
	s := r.s
	if err := s.cfg.adopt(theirs); err != nil {
		s.out.printf("walreceiver update config file failed: %v", err)
		return
	}
	s.out.printf("update gaussdb config file success")
	s.post(s.reload) // the real server sends itself SIGHUP
}

// adopt writes a file that combines the upstream's configuration with this server's member-specific
// lines.
func (c *config) adopt(theirs []byte) error {
	lock, err := lockConf(c.path)
	if err != nil {
		return err
	}
	defer lock.Close()
	own, err := os.ReadFile(c.path)
	if err != nil {
		return err
	}
	text, err := mergeConf(string(theirs), string(own))
	if err != nil {
		return err
	}
	info, err := os.Stat(c.path)
	if err != nil {
		return err
	}
	return atomicfile.Write(c.path, []byte(text), 0o600, atomicfile.OwnerOf(info))
}

// mergeConf returns the upstream's file with the standby's member-specific lines. For each
// parameter, the standby's last active line replaces the upstream's line. If there is no active
// line, the last commented one is used.
func mergeConf(theirs, own string) (string, error) {
	lines, mine := confLines(theirs), confLines(own)
	kept := 0
	for _, name := range memberOwn {
		i := findOption(mine, name)
		if i < 0 {
			continue
		}
		if len(mine[i])+1 > maxOwnLine {
			return "", fmt.Errorf("guc '%s' is out of 1024", strings.TrimSpace(mine[i]))
		}
		kept++
		if at := findOption(lines, name); at >= 0 {
			lines[at] = mine[i]
		} else {
			lines = append(lines, mine[i])
		}
	}
	if kept == 0 {
		return "", errors.New("the config file has no reserved parameters")
	}
	return strings.Join(lines, ""), nil
}

// confLines splits a file into lines, keeping the newlines.
func confLines(text string) []string {
	lines := strings.SplitAfter(text, "\n")
	if n := len(lines); lines[n-1] == "" {
		return lines[:n-1]
	}
	lines[len(lines)-1] += "\n"
	return lines
}

// memberOwn lists the member-specific parameters (walreceiver.cpp: g_reserve_param, release 7.0).
var memberOwn = strings.Fields( // read-only
	`application_name archive_command audit_directory available_zone comm_control_port comm_sctp_port
	listen_addresses log_directory port replconninfo1 replconninfo2 replconninfo3 replconninfo4 replconninfo5 replconninfo6
	replconninfo7 replconninfo8 cross_cluster_replconninfo1 cross_cluster_replconninfo2 cross_cluster_replconninfo3
	cross_cluster_replconninfo4 cross_cluster_replconninfo5 cross_cluster_replconninfo6 cross_cluster_replconninfo7
	cross_cluster_replconninfo8 repl_uuid repl_auth_mode ssl ssl_ca_file ssl_cert_file ssl_ciphers ssl_crl_file ssl_key_file
	ssl_renegotiation_limit ssl_cert_notify_time synchronous_standby_names local_bind_address perf_directory
	query_log_directory asp_log_directory streaming_router_port enable_upsert_to_merge archive_dest cluster_run_mode
	stream_cluster_run_mode xlog_file_size xlog_file_path xlog_lock_file_path auto_csn_barrier recovery_min_apply_delay
	sync_config_strategy dcf_node_id dcf_data_path dcf_log_path enable_huge_pages huge_page_size exrto_standby_read_opt
	enable_uwal uwal_config uwal_disk_size uwal_devices_path uwal_log_path uwal_rpc_compression_switch
	uwal_rpc_flowcontrol_switch uwal_rpc_flowcontrol_value uwal_truncate_interval uwal_async_append_switch ss_enable_dss
	ss_enable_dms ss_enable_catalog_centralized ss_instance_id ss_dss_vg_name ss_dss_conn_path ss_rdma_work_config
	ss_ock_log_path ss_scrlock_server_port ss_enable_ondemand_recovery ss_enable_ondemand_realtime_build ss_disaster_mode`)

// findOption finds a parameter's line as the real server does during configuration sync: the name
// must match exactly and be followed by "=".
func findOption(lines []string, name string) int {
	commented := -1
	for i := len(lines) - 1; i >= 0; i-- {
		if !isOption(lines[i], name) {
			continue
		}
		if !isComment(lines[i]) {
			return i
		}
		commented = max(commented, i)
	}
	return commented
}

const blanks = " \t\r\n\v\f"

func isComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "#") }

func isOption(line, name string) bool {
	line = strings.TrimLeft(line, blanks)
	line = strings.TrimLeft(strings.TrimPrefix(line, "#"), blanks)
	rest, ok := strings.CutPrefix(line, name)
	return ok && strings.HasPrefix(strings.TrimLeft(rest, blanks), "=")
}
