// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/message/spell"
)

// CheckParameters validates c.Parameters with the installed postgres program. It also reports values
// that contradict each other, and libraries and certificates that this host lacks. It needs no
// database and changes nothing. If there is a database, it also tests whether the server would start
// with c.Parameters and c.Access. The error has one line per problem, like that of [Config.Validate].
//
// If BinDir is empty and PostgreSQL is not installed, the error matches [ErrNoPostgres].
func (c Config) CheckParameters(ctx context.Context) error {
	if err := c.Validate(); err != nil {
		return err
	}
	e, v := assemble(c.withDefaults()), &problems{}
	defer e.tasks.cancel()
	_ = e.findUser() // any user may run this check
	if err := e.programs.find(ctx); err != nil {
		v.add("BinDir", "%w", err)
		return v.list[0]
	}
	found, err := e.programs.parse(ctx, c.Parameters)
	if err != nil {
		return e.failed("check parameters", err)
	}
	predicted := e.trial.confirmed(ctx, startConflicts(e.conf.Setting), c.Parameters, c.Access)
	found = slices.Concat(found, predicted, contradictions(e.conf.Parameters(), e.conf.Setting), e.trial.missingFiles())
	if len(found) == 0 {
		if found, err = e.trial.startProblems(ctx, c.Parameters, c.Access); err != nil {
			return e.failed("check parameters", err)
		}
	}
	for _, problem := range found {
		v.add("Parameters", "%s", problem)
	}
	return errors.Join(v.list...)
}

var (
	logMessage       = regexp.MustCompile(`\b(LOG|FATAL|HINT|DETAIL):  (.*)`)                  // read-only
	quotedParameter  = regexp.MustCompile(`parameter "([^"]+)"`)                               // read-only
	unknownParameter = regexp.MustCompile(`unrecognized configuration parameter "([^"]+)" in`) // read-only
)

// parse returns the errors that the postgres program reports for the parameters. Each error begins
// with the name of the parameter, if the server mentions it.
func (p *programs) parse(ctx context.Context, parameters map[string]string) (found []string, err error) {
	text, err := pgconf.Format(parameters)
	if err != nil {
		return nil, err
	}
	dir, err := engine.ScratchDir(p.cfg.RunDir, "gausskit-check")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := p.dir.WritePath(filepath.Join(dir, pgconf.MainFile), text); err != nil {
		return nil, err
	}
	if err := p.dir.MakePrivate(dir); err != nil {
		return nil, err
	}
	out, err := command.Cmd{
		Path: filepath.Join(p.bin().Dir, "postgres"), Args: []string{"-C", "max_connections", "-D", dir}, Dir: dir, Env: p.environment(), User: p.dir.User,
	}.Run(ctx)
	if err == nil || ctx.Err() != nil {
		return nil, err
	}
	rest := maps.Clone(parameters)
	for _, m := range unknownParameter.FindAllStringSubmatch(string(out.Stderr), -1) {
		delete(rest, m[1])
		found = append(found, fmt.Sprintf("%s is not a parameter of PostgreSQL %d%s", m[1], p.bin().Major, suggestion(m[1], p.contexts(ctx))))
	}
	if len(rest) < len(parameters) { // the server checks the values only if it knows all names
		more, err := p.parse(ctx, rest)
		return append(found, more...), err
	}
	for _, m := range logMessage.FindAllStringSubmatch(string(out.Stderr), -1) {
		switch name := quotedParameter.FindStringSubmatch(m[2]); {
		case strings.Contains(m[2], dir):
		case (m[1] == "HINT" || m[1] == "DETAIL") && len(found) > 0:
			found[len(found)-1] += ". " + strings.TrimSuffix(m[2], ".")
		case name != nil:
			found = append(found, strings.ToLower(name[1])+" is rejected by the server: "+m[2])
		default:
			found = append(found, m[2])
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: %s", err, pgdata.FailureLines(string(out.Stderr)))
	}
	return found, nil
}

// contexts maps the names of the built-in parameters to their context in pg_settings. It is empty if
// the postgres program fails.
func (p *programs) contexts(ctx context.Context) map[string]string {
	out, _ := p.run(ctx, "postgres", nil, "--describe-config")
	all := map[string]string{}
	for line := range strings.Lines(out) {
		if fields := strings.Split(line, "\t"); len(fields) > 1 {
			all[strings.ToLower(fields[0])] = fields[1]
		}
	}
	return all
}

func suggestion(name string, known map[string]string) string {
	if near := spell.Nearest(name, slices.Sorted(maps.Keys(known))); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}

// number returns an integer setting, or standard if it is unset or in a form that only the server parses.
func number(text string, standard int) int {
	if n, err := strconv.ParseInt(text, 0, 32); err == nil {
		return int(n)
	}
	return standard
}

// startConflicts predicts the combinations of values with which the server does not start.
func startConflicts(setting func(string) string) (found []string) {
	reserved := number(setting("superuser_reserved_connections"), 3) + number(setting("reserved_connections"), 0)
	if number(setting("max_connections"), 100) <= reserved {
		found = append(found, fmt.Sprintf("max_connections must exceed the %d reserved connections, or the server does not start", reserved))
	}
	oldest, newest := strings.ToLower(setting("ssl_min_protocol_version")), strings.ToLower(setting("ssl_max_protocol_version"))
	if newest != "" && oldest > newest {
		found = append(found, "ssl_min_protocol_version is higher than ssl_max_protocol_version")
	}
	return found
}

// confirmed returns the predictions if a trial start fails too, or if there is no database for a trial. Otherwise it
// only logs them, because a wrong prediction must not block a change.
func (st *startTrial) confirmed(ctx context.Context, predicted []string, parameters map[string]string, rules []string) []string {
	current, err := st.currentFiles()
	if len(predicted) == 0 || err != nil {
		return predicted
	}
	if next, err := st.filesWith(current, parameters, rules); err != nil || st.trialWithoutData(ctx, next) != "" {
		return predicted
	}
	st.log.Warn("a setting looks invalid; leaving the decision to the server", zap.Strings("doubt", predicted))
	return nil
}

// contradictions finds parameters with which the server starts, but replication or archiving fails.
// The setting function also returns the values in the server's own files.
func contradictions(parameters map[string]string, setting func(string) string) (found []string) {
	add := func(wrong bool, format string, args ...any) {
		if wrong {
			found = append(found, fmt.Sprintf(format, args...))
		}
	}
	add(number(parameters["max_wal_senders"], 2) < 2, "max_wal_senders must be at least 2, or no standby can copy the database")
	add(number(parameters["max_replication_slots"], 1) < 1, "max_replication_slots must be at least 1, because each standby uses a replication slot")
	if parameters["archive_command"] != "" || parameters["archive_library"] != "" {
		add(setting("archive_command") != "" && setting("archive_library") != "", "archive_library and archive_command cannot both be set")
	}
	if isOn(parameters["sync_replication_slots"]) {
		add(parameters["wal_level"] != "logical", "sync_replication_slots requires wal_level = logical")
		add(!isOn(setting("hot_standby_feedback")), "sync_replication_slots requires hot_standby_feedback = on")
	}
	for name := range parameters {
		add(strings.HasPrefix(name, "gausskit.") && name != PermanentSlots, "%s is not a parameter; did you mean %s?", name, PermanentSlots)
	}
	return found
}

// missingFiles reports the libraries and certificates that Parameters requires and this host lacks. A
// reload accepts such values, but new sessions or the next start then fail.
func (st *startTrial) missingFiles() (found []string) {
	given := st.conf.Parameters()
	for _, dir := range []string{"../lib/postgresql", "../lib", "../lib64/pgsql"} {
		dir = filepath.Join(st.programs.bin().Dir, dir)
		if _, err := os.Stat(filepath.Join(dir, "plpgsql.so")); err != nil || st.conf.Setting("dynamic_library_path") != "" {
			continue
		}
		for _, name := range []string{"shared_preload_libraries", "session_preload_libraries", "archive_library"} {
			found = append(found, missingLibraries(name, dir, given[name])...)
		}
		found = append(found, missingLibraries("local_preload_libraries", filepath.Join(dir, "plugins"),
			strings.ReplaceAll(given["local_preload_libraries"], "$libdir/plugins/", ""))...)
		break
	}
	if on, _ := guc.Bool(st.conf.Setting("ssl")); !on {
		return found
	}
	_, noData := pgdata.MajorOf(st.cfg.DataDir)
	for _, f := range [][2]string{{"ssl_cert_file", "server.crt"}, {"ssl_key_file", "server.key"}, {"ssl_ca_file"}, {"ssl_crl_file"}} {
		path := cmp.Or(st.conf.Setting(f[0]), f[1])
		if !filepath.IsAbs(path) {
			if path == "" || noData != nil {
				continue // the file may arrive when the database is copied
			}
			path = st.dir.Path(path)
		}
		const others = 0o007
		if info, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
			found = append(found, fmt.Sprintf("ssl is on, but %s (%s) does not exist", path, f[0]))
		} else if err == nil && f[0] == "ssl_key_file" && info.Mode().Perm()&others != 0 {
			found = append(found, fmt.Sprintf("ssl_key_file %s is accessible to all users, so the server would not start", path))
		}
	}
	return found
}

// Review validates parameters and pg_hba.conf rules as replacements for the current ones, without
// applying them. Of the parameters named in changed, it returns those that need a restart, and those
// that ALTER SYSTEM overrides. Unless the server is running, Review cannot fully check the rules or
// the names of extension parameters.
func (e *Engine) Review(ctx context.Context, parameters map[string]string, rules, changed []string) (restart, overridden []string, err error) {
	cfg := e.cfg
	cfg.Parameters = parameters
	cfg.Access = rules
	cfg.BinDir = e.programs.bin().Dir
	if err := cfg.CheckParameters(ctx); err != nil {
		return nil, nil, err
	}
	var contexts map[string]string
	answers := e.local.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT json_object_agg(lower(name), context) FROM pg_settings").Scan(&contexts)
	}) == nil
	if !answers {
		contexts = e.programs.contexts(ctx)
	}
	v := &problems{}
	for _, name := range changed {
		extension, _, _ := strings.Cut(name, ".")
		loaded := slices.ContainsFunc(slices.Collect(maps.Keys(contexts)), func(n string) bool { return strings.HasPrefix(n, extension+".") })
		switch _, given := parameters[name]; {
		case given && loaded && contexts[name] == "":
			v.add("Parameters", "%s is not a parameter of the extension %s%s", name, extension, suggestion(name, contexts))
		case e.conf.AlteredByUser(name):
			overridden = append(overridden, name)
		case contexts[name] == "postmaster":
			restart = append(restart, name)
		case given && answers && isTriedInSession(name, contexts[name]):
			if err := e.local.trySession(ctx, name, parameters[name]); err != nil {
				v.add("Parameters", "%s is rejected by a new session: %s", name, serverMessage(err))
			}
		}
	}
	if answers && slices.Contains(restart, maxPrepared) {
		err = e.trial.checkPrepared(ctx, v, parameters)
	}
	if answers && !slices.Equal(rules, e.conf.Access()) {
		ssl, _ := guc.Bool(parameters["ssl"])
		err = errors.Join(err, e.do(ctx, "check rules", func(ctx context.Context) error { return e.trial.checkRules(ctx, v, rules, ssl) }))
	}
	return restart, overridden, errors.Join(append(v.list, err)...)
}

// serverMessage returns the server's part of an error, which is the same on all members.
func serverMessage(err error) string {
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok {
		return answer.Message
	}
	return err.Error()
}

// checkRules uses the running server to validate rules. The server parses only its own pg_hba.conf,
// so the rules are appended to that file for a moment, behind rules that reject every connection.
// The appended rules therefore cannot match even if the server reloads meanwhile. After a crash, the
// next start removes them.
func (st *startTrial) checkRules(ctx context.Context, v *problems, rules []string, enablesSSL bool) (err error) {
	const file = "pg_hba.conf"
	barrier := []string{"local all,replication all reject", "host all,replication all all reject"}
	block, offset := "\n"+pgconf.WithBlock("", append(barrier, rules...)), 0
	defer func() {
		err = errors.Join(err, st.conf.EditFile(file, func(text string) string { return strings.TrimSuffix(text, block) }))
	}()
	if err := st.conf.EditFile(file, func(text string) string {
		offset = strings.Count(text+block, "\n") - len(rules)
		return text + block
	}); err != nil {
		return err
	}
	var faults map[int]string
	err = st.local.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, `SELECT json_object_agg(line_number, coalesce(error, 'the rule is invalid; the server log has the reason'))
			FROM pg_hba_file_rules WHERE error IS NOT NULL OR type IS NULL`).Scan(&faults)
	})
	for i, rule := range rules {
		if fault := faults[offset+i]; fault != "" && !(enablesSSL && strings.Contains(fault, "SSL is disabled")) {
			// The options of a member's own rule may contain a password.
			head, _, _ := strings.Cut(rule, "=")
			v.add("Access", "%q: %s", head, fault)
		}
	}
	return err
}
