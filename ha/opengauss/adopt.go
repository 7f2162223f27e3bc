// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// IsUnmanaged reports whether the data directory's configuration shows that no engine has ever run
// its server. It returns false if that cannot be determined.
func (e *Engine) IsUnmanaged() bool { return e.conf.IsUnmanaged() }

// AdoptionConflict checks whether adopting an unmanaged server would harm its clients by replacing
// one of its settings with the engine's default. It returns a description of that setting, or "" if
// there is none.
func (e *Engine) AdoptionConflict() string {
	c, err := e.conf.Load()
	if err != nil {
		return ""
	}
	theirs, given := givenParameters(c.Effective()), e.managed.parameters()
	if err := e.programs.current().CheckRedo(theirs); err != nil { // the standbys would accept no sessions
		return err.Error() + " and hot_standby to on in postgresql.conf, restart the server"
	}
	ours := givenParameters(ownValues(given))
	for _, name := range []string{"wal_level", "max_wal_senders", "max_replication_slots"} {
		has, _ := theirs.number(name)
		gets, _ := ours.number(name)
		lowered := has > gets
		if name == "wal_level" {
			lowered = strings.EqualFold(theirs[name], "logical")
		}
		if _, chosen := given[name]; lowered && !chosen {
			return fmt.Sprintf("the manager would lower %s from %s to %s; set it in server.parameters", name, theirs[name], ours[name])
		}
	}
	if address := droppedAddress(theirs["listen_addresses"], e.cfg.Listen, e.cfg.Host); address != "" {
		return fmt.Sprintf("the server would stop listening on %s; set server.listen to %q, or for a virtual IP address to \"*\" with hooks.writes",
			address, theirs["listen_addresses"])
	}
	return ""
}

// droppedAddress returns an entry of listen_addresses that clients would lose if the list became
// ours, or "". If ours is more than the default, the member's own host, then only IP addresses count:
// such a list may narrow a wildcard on purpose, but easily omits the virtual IP address that CM adds
// to its primary.
func droppedAddress(theirs, ours, host string) string {
	split := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
	isWildcard := func(a string) bool { return a == "*" || net.ParseIP(a).IsUnspecified() }
	kept := append(split(ours), "localhost", host)
	if slices.ContainsFunc(kept, isWildcard) {
		return ""
	}
	for _, address := range split(theirs) {
		counts := ours == host || (net.ParseIP(address) != nil && !isWildcard(address))
		if counts && !isLoopback(address) && !slices.Contains(kept, address) {
			return address
		}
	}
	return ""
}

// dialSocket connects to the server's Unix socket as the operating system user.
func (in *instance) dialSocket(ctx context.Context, network, path string) (net.Conn, error) {
	path = in.procs.Socket(path)
	if in.dir.Owner.Set {
		return engine.DialAs(ctx, in.dir.Owner.UID, path)
	}
	var d net.Dialer
	return d.DialContext(ctx, network, path)
}

// loginProblem explains why a running server could not be queried. It returns no problem while the server
// is expected to drop sessions, because it is starting or the engine is stopping it.
func (mo *monitor) loginProblem(srv gsproc.Server, err error) cause.Problem {
	const startup = 20 * time.Second
	answered, stopping := mo.seen.phase(srv.PID)
	starting := !answered && time.Since(time.Unix(srv.File.Started, 0)) < startup
	switch port := srv.File.Port; {
	case port != 0 && port != mo.cfg.Port:
		return cause.New(cause.WrongAddress, fmt.Sprintf("the server runs on port %d, but the member's address has port %d", port, mo.cfg.Port))
	case refusesUser(err):
		return cause.New(cause.ManagerRejected,
			fmt.Sprintf("the server rejects the manager's login; it needs the rule \"local all %s trust\" in pg_hba.conf: %v", mo.dir.UserName, err))
	case starting, stopping:
		return cause.Problem{}
	case !answered:
		return cause.New(cause.Unresponsive, "the server does not respond: "+err.Error()+mo.startFailure())
	}
	return cause.New(cause.Unresponsive, "the server does not respond: "+err.Error())
}

// ensureUser creates the database user that the engines log in as, if an adopted primary lacks that
// user. A failure is only logged, because members replicate without that user.
func (pr *promoter) ensureUser(ctx context.Context) {
	name := pr.user()
	if name == pr.dir.UserName {
		return
	}
	found, err := pr.client.rows(ctx, "SELECT rolname FROM pg_roles WHERE rolname = '"+name+"'")
	if err != nil || len(found) != 1 || len(found[0]) > 0 {
		return // Observe reports a server that does not answer
	}
	conn, err := pr.own.connect(ctx, connectOnce)
	if err == nil {
		defer conn.Close(context.WithoutCancel(ctx))
		// The commit must not wait for standbys, which may need this user to connect.
		settings := "SET standard_conforming_strings = on"
		if !pr.sharesCommitMode() {
			settings += "; SET synchronous_commit = local"
		}
		_, err = ask(ctx, conn, settings)
	}
	if err == nil {
		_, err = ask(ctx, conn, fmt.Sprintf("CREATE USER %s SYSADMIN PASSWORD %s", name, quote.Literal(string(pr.cfg.password()))))
	}
	if err != nil {
		pr.log.Warn("cannot create the replication user; create it as a SYSADMIN with the replication password",
			zap.String("user", name), zap.String("error", withoutPasswords(err.Error())))
		return
	}
	pr.log.Info("created the replication user", zap.String("user", name))
}
