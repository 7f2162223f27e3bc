// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// These tests enforce the architecture: allowed imports, pure files and coding rules. The checks
// themselves, with tests that plant a violation of each, are in the other files of this package.

package layout_test

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

const (
	module = "github.com/gausskit/gausskit"
	root   = "../../.." // of the repository
)

// arrows lists what each package may import besides the standard library. Dependencies point
// downwards: value packages do not import ha, and ha imports no database or store, only its own
// interfaces.
func arrows() []layout.Arrow {
	const (
		zap     = "go.uber.org/zap/..."
		backoff = "github.com/cenkalti/backoff/v7"
		xsync   = "golang.org/x/sync/..."
		pgx     = "github.com/jackc/pgx/v5/..."
		yaml    = "go.yaml.in/yaml/v4"

		internal = "internal/..."
		display  = "ha/internal/display"
	)
	leaves := leaves()
	return []layout.Arrow{
		{Package: "."},
		{Package: "docs"},
		{Package: "replconn", May: leaves},
		{Package: "dcf", May: leaves},
		{Package: "dcf/dcflog", May: []string{"dcf", internal}},
		{Package: "dms", May: leaves},
		{Package: "dms/dmsapi", May: []string{"dms", internal}},
		{Package: "dss/volume", May: append([]string{"internal/host/wait"}, leaves...)},
		{Package: "dss", May: []string{"ha/opengauss/release", internal}},
		{Package: "dss/dssapi", May: []string{"dss", internal}},
		{Package: "dss/dsstest", May: []string{"dss", "ha/opengauss/release", "internal/clib/dsscall"}},
		{Package: "lint", May: []string{"ha/opengauss/release", "internal/format/lint"}},
		{Package: "plan", May: []string{internal}},
		{Package: "plan/sshexec", May: []string{"plan", "golang.org/x/crypto/ssh/..."}},
		{Package: "sdr", May: []string{"ha/wal", "plan", internal}},
		{Package: "sdr/gssdr", May: []string{"replconn", "ha/opengauss/conf", internal}},
		{Package: "sdr/hasite", May: []string{"sdr", "plan", "ha", "ha/dcs", "ha/wal", "internal/message/frozen", "internal/message/cause", "internal/host/wait", "internal/exchange/logintrial"}},
		{Package: "sdr/omsite", May: []string{"sdr", "sdr/gssdr", "sdr/omsite/internal/scripts", "plan", "dss", "replconn", "ha/wal", "ha/opengauss/conf", "ha/opengauss/release", internal}},
		{Package: "sdr/omsite/internal/scripts"},
		{Package: "sdr/omsite/internal/sitesim", May: []string{"sdr/gssdr", "sdr/omsite/internal/scripts", "plan", "dss", "ha/wal", "ha/opengauss/conf", internal}},
		{Package: "sdr/omsite/omsitetest", May: []string{"sdr/gssdr", "sdr/omsite", "sdr/omsite/internal/sitesim", "plan"}},
		{Package: "respool", May: []string{"plan", "dss", "dms", "replconn", "ha/opengauss/conf", "ha/opengauss/release", "internal/message/problem", "internal/message/spell", "internal/version"}},
		{Package: "ha/dcs"},
		{Package: "ha/dcs/memory", May: []string{"ha/dcs", internal}},
		{Package: "ha/dcs/etcd", May: []string{"ha/dcs", internal, zap, backoff, "go.etcd.io/etcd/client/v3/...",
			"go.etcd.io/etcd/api/v3/...", "google.golang.org/grpc/..."}},
		{Package: "ha/dcs/embedded", May: []string{"ha", "ha/dcs", "ha/dcs/embedded/control", internal, zap, "go.etcd.io/etcd/...", "go.etcd.io/raft/v3/...", "golang.org/x/net/dns/dnsmessage",
			"github.com/prometheus/procfs"}},
		{Package: "ha/dcs/embedded/control", May: []string{"ha/dcs", "ha/dcs/etcd", internal, zap}},
		{Package: "ha/wal"},
		{Package: "ha", May: []string{"ha/dcs", "ha/wal", "ha/internal/...", internal, zap, backoff, xsync}},
		{Package: display},
		{Package: "ha/internal/eventqueue"},
		{Package: "ha/internal/fields"},
		{Package: "ha/internal/latest"},
		{Package: "ha/internal/lineage", May: []string{"ha/wal", "internal/data/history"}},
		{Package: "ha/internal/logbook", May: []string{display, zap}},
		{Package: "ha/internal/outage", May: []string{"ha/wal", "internal/pair/turns"}},
		{Package: "ha/internal/panics", May: []string{"ha/dcs", "ha/internal/latest", "internal/host/wait"}},
		{Package: "ha/internal/periodic"},
		{Package: "ha/internal/purge", May: []string{"ha/dcs"}},
		{Package: "ha/internal/replay"},
		{Package: "ha/internal/slogcore", May: []string{"ha/internal/panics", zap}},
		{Package: "ha/internal/storewatch", May: []string{"ha/dcs"}},
		{Package: "ha/internal/tenure"},
		{Package: "ha/internal/drain", May: []string{"internal/host/wait", zap}},
		{Package: "ha/upgrade", May: []string{"ha", "ha/dcs", "plan", internal, zap}},
		{Package: "ha/watchdog"},
		{Package: "ha/certificate", May: []string{"internal/network/certificate"}},
		{Package: "ha/guard", May: []string{internal}},
		{Package: "ha/cmagent", May: []string{"ha", "ha/dcs", internal, zap, xsync}},
		{Package: "ha/params", May: []string{"ha", "ha/dcs", internal, zap}},
		{Package: "ha/probe", May: []string{"ha"}},
		{Package: "ha/route"},
		{Package: "ha/client", May: []string{"ha/route", "ha/opengauss/gausspgx", "internal/engine/commitmode", "internal/network/pgxread", "internal/network/sqlstate", "internal/network/slowstart", "internal/host/wait", pgx}},
		{Package: "internal/network/slowstart", May: []string{"ha/route", "internal/host/wait"}},
		{Package: "internal/network/pgbouncer", May: []string{"ha/route", "internal/format/quote", "internal/host/wait", pgx, zap}},
		{Package: "ha/proxy", May: []string{"ha/route", "internal/host/wait", "internal/network/slowstart", zap, "github.com/prometheus/client_golang/..."}},
		{Package: "ha/httpapi", May: []string{"ha", "ha/dcs", "ha/route", "sdr", internal, zap}},
		{Package: "ha/httpapi/page"},
		{Package: "ha/metrics", May: []string{"ha", "sdr", "github.com/prometheus/client_golang/..."}},
		{Package: "ha/postgres", May: []string{"ha", "ha/postgres/internal/...", "ha/internal/outage", internal, pgx, zap}},
		{Package: "ha/postgres/internal/pgdata", May: []string{"ha", internal, zap}},
		{Package: "internal/engine/prewarm", May: []string{"internal/engine", "internal/host/wait", "golang.org/x/sys/unix"}},
		{Package: "ha/postgres/internal/pgconf", May: []string{"ha", "ha/postgres/internal/pgdata", internal, zap, "github.com/xdg-go/stringprep"}},
		{Package: "ha/postgres/internal/archive", May: []string{"ha", "ha/postgres/internal/pgdata", "ha/postgres/internal/pgconf", internal, zap}},
		{Package: "ha/opengauss/internal/archive", May: []string{"ha", internal, zap}},
		{Package: "ha/opengauss/internal/gsdata", May: []string{"ha", internal, zap}},
		{Package: "ha/opengauss/internal/gsproc", May: []string{"ha/opengauss/internal/gsdata", internal, zap}},
		{Package: "ha/opengauss/internal/colsync", May: []string{"ha", "ha/opengauss/internal/gsdata", internal, zap}},
		{Package: "ha/opengauss/internal/gsconf", May: []string{"ha/opengauss/conf", "ha/opengauss/release", "ha/opengauss/internal/gsdata", internal}},
		{Package: "ha/opengauss", May: []string{"ha", "ha/opengauss/internal/...", "ha/internal/outage", "dss", "dss/volume", "replconn", "dcf", "dms", "ha/opengauss/release", "ha/opengauss/conf",
			"ha/opengauss/gausspgx", internal, pgx, zap}},
		{Package: "ha/opengauss/gausspgx", May: []string{"internal/network/pgxread", pgx}},
		{Package: "ha/opengauss/release", May: leaves},
		{Package: "ha/opengauss/conf", May: []string{"ha/wal", "replconn", "dcf", "ha/opengauss/release", internal}},
		{Package: "ha/deploy", May: []string{"plan", internal}},
		{Package: "ha/deploy/deploytest", May: []string{"ha/member", internal}},
		{Package: "ha/patroni", May: []string{"ha", "ha/member", "ha/watchdog", internal, yaml}},
		{Package: "ha/member/internal/clocks", May: []string{"github.com/prometheus/client_golang/..."}},
		{Package: "ha/member/internal/filewatch"},
		{Package: "ha/member/internal/hostcheck", May: []string{"ha/opengauss/conf", internal, "github.com/prometheus/procfs"}},
		{Package: "ha/member/internal/poolsetup", May: []string{"respool", "dss", "plan", "ha/opengauss/release", internal}},
		{Package: "ha/member/internal/rotation", May: []string{"ha", "ha/dcs", internal, pgx, zap}},
		{Package: "ha/member/internal/serverlog", May: []string{"ha/opengauss/conf", internal}},
		{Package: "ha/member", May: []string{"ha", "ha/member/internal/...", "ha/internal/storewatch", "ha/dcs", "ha/dcs/memory", "ha/dcs/etcd", "ha/dcs/embedded/control", "ha/upgrade", "ha/guard", "ha/watchdog", "ha/httpapi", "ha/httpapi/page", "ha/metrics", "ha/params", "ha/postgres", "ha/opengauss", "ha/opengauss/release", "ha/cmagent", "dss", "sdr", "sdr/hasite", internal, pgx, zap, yaml,
			"dcf", "replconn", "sdr/gssdr", "ha/opengauss/conf",
			"github.com/coreos/go-systemd/v22/daemon", "github.com/prometheus/client_golang/prometheus"}},
		{Package: "ha/topology", May: []string{"ha/wal", "plan", internal}},
		{Package: "ha/topology/internal/pgsql", May: []string{"ha/topology", "ha/wal", "plan", internal, pgx}},
		{Package: "ha/topology/postgres", May: []string{"ha/topology", "ha/topology/internal/pgsql", "ha/wal", "internal/format/pgformat", "internal/format/quote"}},
		{Package: "ha/topology/opengauss", May: []string{"ha/topology", "ha/topology/internal/pgsql", "ha/opengauss/gausspgx", "replconn", "dcf", "dms", "internal/format/quote", pgx}},
		{Package: "ha/topology/render", May: []string{"ha/topology"}},
		{Package: "ha/topology/topologytest", May: []string{"ha/topology"}},
		{Package: "ha/topology/mysql", May: []string{"ha/topology", "plan", internal, "github.com/go-sql-driver/mysql"}},
		{Package: "ha/topology/recovery", May: []string{"ha/topology", "ha/wal", "plan", internal}},
		{Package: "ha/topology/monitor", May: []string{"ha", "ha/dcs", "ha/topology", "ha/topology/recovery", "internal/exchange", "internal/host/wait", zap}},
		{Package: "ha/topology/monitorapi", May: []string{"ha/dcs", "ha/httpapi", "ha/httpapi/page", "ha/topology", "ha/topology/monitor", "ha/topology/recovery", internal, zap,
			"github.com/prometheus/client_golang/..."}},
		{Package: "ha/topology/service", May: []string{"ha", "ha/httpapi", "ha/dcs/etcd", "ha/dcs/embedded/control", "ha/member", "ha/topology/...", "plan", internal, zap}},
		{Package: "ha/hatest", May: []string{"ha", "ha/dcs", "ha/dcs/memory", internal, zap}},
	}
}

// leaves lists the internal helper packages that the value packages share; see values(). They only
// handle text and have no dependencies.
func leaves() []string {
	return []string{"internal/message/enum", "internal/message/excerpt", "internal/format/guc", "internal/message/problem"}
}

// free lists the directories with unrestricted imports: nested modules, which SDK users do not
// depend on, and code that users cannot import.
func free() []string { return []string{"cmd", "examples", "internal", "operator", "test", "tools"} }

// values lists the packages that may not import ha, directly or indirectly. They depend only on
// each other, on internal packages and on the standard library. ha itself must stay free of
// databases and stores.
func values() []string {
	return []string{
		"replconn", "dcf", "dms", "dss", "dss/volume", "lint", "plan", "respool", "sdr", "sdr/gssdr", "sdr/omsite", "sdr/omsite/internal/scripts",
		"ha/dcs", "ha/wal", "ha/route", "ha/topology", "ha/guard", "ha/watchdog", "ha/opengauss/conf", "ha/opengauss/release",
	}
}

// pure lists the files without side effects, as path.Match patterns. They import only the standard
// library and the packages that the leaves function lists.
func pure() []string { return []string{"replconn/*.go", "dcf/*.go", "dms/*.go"} }

// decisions lists the decision functions of package ha: a node's next step, and the plan for an
// operator's request. Everything that they can reach must be pure.
func decisions() []string { return []string{"Decide", "MakePlan"} }

// asked lists the methods that are exempt from the rule that predicates have no side effects.
func asked() []string {
	return []string{
		"round.reached",               // checking a deadline schedules a wake-up for it
		"ClusterStatus.WritesBlocked", // its helpers modify only a local list
		"ClusterStatus.advised",       // likewise
		"Cluster.forecast",            // its election modifies only a copy of the records, as TestForecast checks
		// These are actions, as their names show, and are part of the API.
		"Resource.Free", "Resource.Give", "Resource.Seal", "Resource.Transfer",
	}
}

type parsed struct {
	files []*layout.File
	texts []layout.Text
	err   error
}

var parseTree = sync.OnceValue(func() (p parsed) {
	p.files, p.texts, p.err = layout.Load(root)
	return p
})

// tree returns the parsed repository. All tests share the result and must not modify it.
func tree(t *testing.T) ([]*layout.File, []layout.Text) {
	t.Helper()
	p := parseTree()
	if p.err != nil {
		t.Fatal(p.err)
	}
	if len(p.files) == 0 {
		t.Fatal("no Go files found")
	}
	return p.files, p.texts
}

func report(t *testing.T, found []layout.Finding) {
	t.Helper()
	for _, f := range found {
		t.Errorf("layout violation: %v", f)
	}
}

// TestFilesFollowTheCodingRules runs the rules that check one file at a time.
func TestFilesFollowTheCodingRules(t *testing.T) {
	files, texts := tree(t)
	rules := []struct {
		name  string
		check func(*layout.File) []layout.Finding
	}{
		{"init", layout.NoInit},
		{"panic", layout.NoPanic},
		{"exit", layout.NoExit},
		{"sleep", layout.NoSleepInTests},
		{"failure message", layout.FailureMessages},
		{"cgo", func(f *layout.File) []layout.Finding { return layout.NoC(f, "internal/clib") }},
		{"size", layout.Sizes},
		{"folded", layout.FoldedStatements},
		{"licence", layout.Licence},
		{"documented", layout.Documented},
		{"comments", layout.Comments},
		{"exposed", layout.Exposed},
		{"machine path", func(f *layout.File) []layout.Finding { return layout.MachinePaths(f.Path, f.Src) }},
	}
	for _, rule := range rules {
		t.Run(rule.name, func(t *testing.T) {
			for _, f := range files {
				report(t, rule.check(f))
			}
		})
	}
	t.Run("texts", func(t *testing.T) {
		for _, text := range texts {
			report(t, layout.ScriptLicence(text))
			report(t, layout.MachinePaths(text.Path, text.Src))
		}
	})
}

// TestConditionsAreReadable checks the number of operands, and the parentheses, of every condition.
func TestConditionsAreReadable(t *testing.T) {
	files, _ := tree(t)
	long, mixed := map[string][]layout.Finding{}, map[string][]layout.Finding{}
	for _, f := range files {
		long[f.Dir()] = append(long[f.Dir()], layout.LongConditions(f)...)
		mixed[f.Dir()] = append(mixed[f.Dir()], layout.MixedConditions(f)...)
	}
	t.Run("operands", func(t *testing.T) { report(t, layout.Except(long, knownLongConditions())) })
	t.Run("parentheses", func(t *testing.T) { report(t, layout.Except(mixed, knownMixedConditions())) })
}

// TestMachineFieldsHaveOwners checks that only its component assigns each part of a decision's
// memory, and that at most two files assign each field of ha.Machine. The arbiters of a standby cluster
// keep their timers in the state of remoteCluster.
func TestMachineFieldsHaveOwners(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.Except(layout.FieldWriters(module, "ha", "Machine", files), nil))
	report(t, layout.Owners(module, layout.Components{Dir: "ha", Shared: "round", Whole: "decider", Open: []string{"remoteClusterState.source"}}, files))
}

func TestRepositoryHasPackageComments(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.PackageComments(files))
}

// TestDocumentationReferencesExist checks the documentation's references to tests, files and
// headings.
func TestDocumentationReferencesExist(t *testing.T) {
	report(t, layout.References(tree(t)))
}

// packages groups files by directory.
func packages(files []*layout.File) map[string][]*layout.File {
	byDir := map[string][]*layout.File{}
	for _, f := range files {
		byDir[f.Dir()] = append(byDir[f.Dir()], f)
	}
	return byDir
}

func TestRepositoryHasNoPackageState(t *testing.T) {
	files, _ := tree(t)
	for _, group := range packages(files) {
		report(t, layout.NoPackageState(group))
	}
}

func TestNumbersInComments(t *testing.T) {
	files, _ := tree(t)
	for _, group := range packages(files) {
		report(t, layout.Numbers(group))
	}
}

func TestValuesArePure(t *testing.T) {
	files, _ := tree(t)
	var plain []string
	for _, leaf := range leaves() {
		plain = append(plain, module+"/"+leaf)
	}
	for _, f := range files {
		matches := func(pattern string) bool {
			ok, err := path.Match(pattern, f.Path)
			if err != nil {
				t.Fatal(err)
			}
			return ok
		}
		if !f.IsTest() && slices.ContainsFunc(pure(), matches) {
			report(t, layout.Pure(f, plain...))
		}
	}
}

func TestDecisionsArePure(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.PureFrom(module, "ha/topology", files, "Analyze"))
	report(t, layout.PureFrom(module, "ha", files, decisions()...))
}

// TestPredicatesHaveNoSideEffects checks that predicates have no side effects, so the order of
// operands in a condition does not matter.
func TestPredicatesHaveNoSideEffects(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.Questions(module, "ha", files, asked()...))
}

func TestImportsAreAllowed(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.Arrows(module, arrows(), free(), files))
}

// TestValuesCompileAlone checks the dependencies of the value packages. It asks the go command
// which packages a program that imports them would have to compile.
func TestValuesCompileAlone(t *testing.T) {
	for _, dir := range values() {
		deps, err := layout.Deps(t.Context(), root, dir)
		if err != nil {
			t.Fatal(err)
		}
		report(t, layout.Foreign(module, dir, append(values(), "internal"), deps))
	}
	deps, err := layout.Deps(t.Context(), root, "ha")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range deps {
		if strings.HasPrefix(d, "github.com/jackc/") || strings.HasPrefix(d, "go.etcd.io/") || strings.HasPrefix(d, "google.golang.org/") {
			t.Errorf("ha needs %s: databases and stores are behind ha.Engine and dcs.Store", d)
		}
	}
}

// TestLinkedModules lists the modules that each package links. Adding one here adds it for every
// user of that package.
func TestLinkedModules(t *testing.T) {
	const zap, multierr = "go.uber.org/zap", "go.uber.org/multierr"
	// These are the modules of etcd's client. Only ha/dcs/embedded may link etcd's server.
	etcdClient := []string{"github.com/cenkalti/backoff/v7", "github.com/coreos/go-semver", "github.com/coreos/go-systemd/v22", "github.com/golang/protobuf",
		"github.com/grpc-ecosystem/grpc-gateway/v2", "go.etcd.io/etcd/api/v3", "go.etcd.io/etcd/client/pkg/v3", "go.etcd.io/etcd/client/v3", multierr, zap,
		"golang.org/x/net", "golang.org/x/sys", "golang.org/x/text", "google.golang.org/genproto/googleapis/api", "google.golang.org/genproto/googleapis/rpc",
		"google.golang.org/grpc", "google.golang.org/protobuf"}
	modules := map[string][]string{
		"ha/dcs/etcd":             etcdClient,
		"ha/dcs/embedded/control": etcdClient,
		"ha/member": slices.Concat(etcdClient, []string{"github.com/beorn7/perks", "github.com/cespare/xxhash/v2", "github.com/jackc/pgpassfile", "github.com/jackc/pgservicefile",
			"github.com/jackc/pgx/v5", "github.com/jackc/puddle/v2", "github.com/munnerz/goautoneg", "github.com/prometheus/client_golang", "github.com/prometheus/client_model",
			"github.com/pandatix/go-abnf", "github.com/prometheus/common", "github.com/prometheus/procfs", "github.com/robfig/cron/v3", "github.com/xdg-go/stringprep", "go.yaml.in/yaml/v4", "golang.org/x/sync"}),

		"ha/topology/postgres": {"github.com/jackc/pgpassfile", "github.com/jackc/pgservicefile", "github.com/jackc/pgx/v5", "golang.org/x/text"},
		"ha/topology/mysql":    {"filippo.io/edwards25519", "github.com/go-sql-driver/mysql"},
		"replconn":             nil,
		"lint":                 nil,
		"ha/opengauss": {"github.com/jackc/pgpassfile", "github.com/jackc/pgservicefile", "github.com/jackc/pgx/v5", "github.com/jackc/puddle/v2", multierr, zap,
			"golang.org/x/sync", "golang.org/x/sys", "golang.org/x/text"},
		"ha":                    {multierr, zap},
		"ha/httpapi":            {multierr, zap},
		"ha/opengauss/gausspgx": {"github.com/jackc/pgpassfile", "github.com/jackc/pgservicefile", "github.com/jackc/pgx/v5", "github.com/jackc/puddle/v2", "golang.org/x/sync", "golang.org/x/text"},
		"ha/metrics": {"github.com/beorn7/perks", "github.com/cespare/xxhash/v2", "github.com/munnerz/goautoneg", "github.com/prometheus/client_golang",
			"github.com/pandatix/go-abnf", "github.com/prometheus/client_model", "github.com/prometheus/common", "github.com/prometheus/procfs", multierr, zap, "golang.org/x/sys", "google.golang.org/protobuf"},
	}
	for dir, want := range modules {
		has, err := layout.Modules(t.Context(), root, dir)
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(want)
		if !slices.Equal(has, want) {
			t.Errorf("%s links\n%q, the table has\n%q", dir, has, want)
		}
	}
}

// TestAlarmCodesHaveRows checks the table of alarm codes. Without a row, an alarm would silently get the
// default severity.
func TestAlarmCodesHaveRows(t *testing.T) {
	files, _ := tree(t)
	var source strings.Builder
	for _, f := range packages(files)["ha"] {
		if !f.IsTest() {
			source.Write(f.Src)
		}
	}
	codes := regexp.MustCompile(`(\w+) +AlarmCode = "`).FindAllStringSubmatch(source.String(), -1)
	if len(codes) == 0 {
		t.Fatal("no alarm codes found")
	}
	for _, code := range codes {
		if !strings.Contains(source.String(), "{code: "+code[1]+",") {
			t.Errorf("%s has no row in alarmKinds", code[1])
		}
	}
}
