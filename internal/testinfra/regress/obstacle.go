// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package regress

import (
	"regexp"
	"strings"
)

// Obstacle is a reason why a file cannot be a workload.
type Obstacle string

// The obstacles. A file that has several gets the first.
const (
	LeftOut     Obstacle = "fuzz, crash or security test"
	Unscheduled Obstacle = "not in the suite's own schedules for one server"
	Programs    Obstacle = "runs programs or loads libraries"
	Hosts       Obstacle = "names other servers"
	Files       Obstacle = "uses files outside the suite's data"
	Server      Obstacle = "controls the server, its replication or other sessions"
	Catalogs    Obstacle = "writes to the system catalogs"
	Jobs        Obstacle = "starts jobs that change data later"
	Replay      Obstacle = "has a hash index and segment tables, which stop the replay of 6.0.2"
)

// sourceDir stands for the suite's directory in a template.
const sourceDir = "@abs_srcdir@"

var (
	leftOutNames = regexp.MustCompile(`(?i)fuzz|sqlsmith|crash|coredump|panic|whitebox|_fi$|fault_inj|toughness|` + // read-only
		`secur|_sec_|audit|priv|^pri_|permission|grant|revoke|role|user(?:$|_[^d])|owner|definer|admin|account|passw|pwd|` +
		`cipher|crypt|ssl|masking|policy|rls|ledger|leaky|forbidden|^ce_`)

	// readsData matches the only use of a file that a workload may make.
	readsData = regexp.MustCompile(`(?i)\bfrom\s+'` + sourceDir + `/data/(?:[\w-]+[./]?)+'`) // read-only
	comment   = regexp.MustCompile(`(?m)^\s*--.*`)                                           // read-only
)

type rule struct {
	obstacle Obstacle
	text     *regexp.Regexp // matches lower case
}

var rules = []rule{ // read-only
	{Programs, regexp.MustCompile(`\\(?:!|setenv|e\b|ef\b)|\\(?:set|echo).*` + "`" + `|\bprogram\s+'|language\s+'?(?:c|java|plpython\w*|plperl\w*)\b|(?m:^\s*load\s+')`)},
	{Hosts, regexp.MustCompile(`(?:create|alter)\s+(?:server|subscription|node|data\s+source|foreign\s+table)\b|dblink|\w://|` +
		`\\c(?:onnect)?[ \t]+(?:[^\s=]+[ \t]+[^\s-]|\S*=)|execute\s+direct|exec_on_extension|ai_engine|model_train_opt|gs_active_statements`)},
	{Files, regexp.MustCompile(`@\w+@|\\(?:ir?|o|w|s|cd|lo_\w+)\b|\\g[ \t]+\S|(?:\bcopy\b[^;]*\b(?:to|from)|outfile|dumpfile|infile)\s+e?'|` +
		`\\copy.*\b(?:to|from)\s+[^s\s]|\blocation\s+'/|create\s+(?:or\s+replace\s+)?directory|lo_(?:im|ex)port|pg_(?:read_(?:binary_)?file|ls_dir|file_write)|` +
		`gs_(?:parse_page|xlogdump)|pg_(?:get|check)_\w*file`)},
	{Server, regexp.MustCompile(`alter\s+system|\bshutdown\b|pg_(?:terminate|cancel)_|kill_snapshot|(?m:^\s*kill\s)|` +
		`replication_slot|replication_origin|pg_(?:start|stop)_backup|pg_xlog_replay|pg_cbm_|_delay_(?:ddl|xlog)_recycle|synchronous_|` +
		`alter\s+database\s+(?:postgres|template)|upgrade|dbe_pldebugger|gs_(?:repair|verify_and_tryrepair)|xc_maintenance_mode|` +
		`local_space_shrink|pg_free_remain_segment`)},
	{Catalogs, regexp.MustCompile(`(?:update|delete\s+from|insert\s+into|truncate(?:\s+table)?)\s+(?:only\s+)?(?:pg_catalog\.|pg_|pgxc_)|allow_system_table_mods`)},
	{Jobs, regexp.MustCompile(`pkg_service\.|dbe_task\.|job_submit|create\s+(?:definer\s*=\s*\S+\s+)?event\s+(?:if\s+not\s+exists\s+)?\S+\s+on\s+schedule`)},
	{Replay, regexp.MustCompile(`(?s)\bsegment\s*=\s*on\b.*\busing\s+hash\b`)},
}

func obstacleOf(name, text string, scheduled, security bool) Obstacle {
	switch {
	case security || leftOutNames.MatchString(name):
		return LeftOut
	case !scheduled:
		return Unscheduled
	}
	text = strings.ToLower(readsData.ReplaceAllString(comment.ReplaceAllString(text, ""), "from stdin"))
	for _, r := range rules {
		if r.text.MatchString(text) {
			return r.obstacle
		}
	}
	return ""
}
