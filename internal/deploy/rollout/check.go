// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/plan"
)

// initialKeys lists the sections of a member file that a running cluster ignores.
var initialKeys = []string{"settings", "standbyOf"} // read-only

// differences returns the overlay that makes a member run with another configuration.
func differences(from, to keys.Keys) keys.Keys { return from.Changes(to).Without(initialKeys...) }

// checkIdentities refuses hosts that run another member.
func (r *Rollout) checkIdentities() {
	for _, n := range where(r.nodes(), isReached) {
		for _, text := range n.facts.Problems {
			r.problems.add(true, n, "%s", text)
		}
		cluster, name := n.current().Text("cluster"), n.current().Text("name")
		isOther := n.current() != nil && (cluster != n.site.Cluster || name != n.Name)
		r.problems.add(isOther, n, "the host already runs the member %s of the cluster %s", name, cluster)
		r.problems.add(n.facts.Invalid != "" && n.facts.Record == nil, n, "correct its member file first: %s", n.facts.Invalid)
	}
}

// checkHosts reports what each host lacks, and what it has that a run would damage.
func (r *Rollout) checkHosts() {
	nodes := where(r.nodes(), func(n *node) bool { return n.want != nil })
	for _, n := range nodes {
		for _, text := range n.findings.Problems {
			r.problems.add(true, n, "%s", text)
		}
		for _, key := range n.given().Names() { // a value that the server runs with is left alone
			if why := n.findings.Rejected[key]; why != "" && n.current()[key] != n.want[key] {
				r.problems.addError(r.file.Problem(n.site.Site, &n.Host, key, why))
			}
		}
		if n.current() == nil {
			r.checkBare(n)
		} else if n.current().Text("cluster") == n.site.Cluster && n.current().Text("name") == n.Name {
			r.checkEdits(n)
			r.checkFixedKeys(n)
		}
	}
	r.checkServers(where(nodes, hasDatabase))
	if len(nodes) == 0 {
		return
	}
	bySkew := func(a, b *node) int { return cmp.Compare(a.skew, b.skew) }
	if early, late := slices.MinFunc(nodes, bySkew), slices.MaxFunc(nodes, bySkew); late.skew-early.skew > 5*time.Second {
		r.note("warning: the clock of %s is %v ahead of that of %s; turn on time synchronization", late.Name, (late.skew - early.skew).Round(time.Second), early.Name)
	}
}

func (r *Rollout) note(format string, args ...any) {
	if text := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " "); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

// checkBare refuses data that is not this member's.
func (r *Rollout) checkBare(n *node) {
	isFormer := false // it was removed or uninstalled
	if record := n.facts.Record; record != nil {
		identity := []string{"cluster", "name", "dataDir", "store.embedded.dir"}
		isFormer = len(record.Config.Only(identity...).Changes(n.want.Only(identity...))) == 0
	}
	adopts := n.want.Is("shadow")
	r.problems.add(n.findings.HasData && !isFormer && !adopts, n,
		"%s has the data of another cluster; empty it, or set dataDir. To adopt a cluster of OM, see docs/opengauss/opengauss-adopt.md", n.needs.DataDir)
	r.problems.add(n.findings.HasStore && !isFormer, n, "%s has the store of another cluster; delete it, or set dataDir", n.needs.State[len(n.needs.State)-1])
	isFirstRun := !slices.ContainsFunc(n.site.nodes, func(o *node) bool { return o.facts.Record != nil || o.current() != nil || !isReached(o) })
	r.problems.add(n.findings.IsInEtcd && isFirstRun, n.site.Cluster,
		"the external etcd already has a cluster of that name; choose another name or store.prefix, or if that cluster is gone, run gausskit forget %s %s",
		n.site.Cluster, etcdFlags(n.want))
	r.problems.add(adopts && !n.findings.HasData, n, "with shadow: true the member adopts a running server, but %s is empty", n.needs.DataDir)
}

func etcdFlags(k keys.Keys) string {
	flags := []string{"--etcd", strings.Join(k.Texts("store.endpoints"), ",")}
	if prefix := k.Text("store.prefix"); prefix != "" {
		flags = append(flags, "--prefix", prefix)
	}
	return plan.Quote(flags...)
}

// isEdited reports whether someone has changed the member file since a run wrote it.
func (n *node) isEdited() bool {
	record := n.facts.Record
	if record == nil || n.current() == nil {
		return false
	}
	has := func(k keys.Keys) bool { return k != nil && len(differences(k, n.facts.Config)) == 0 }
	return !has(record.Config) && !has(record.Previous)
}

func (r *Rollout) checkEdits(n *node) {
	for _, key := range n.current().PlainSecrets() {
		r.problems.add(true, n, "%s in %s is a secret in plain text; move it to a file first, and use {file: PATH}", key, member.DefaultFile)
	}
	if !n.isEdited() || r.options.Overwrite || (n.facts.Config != nil && len(differences(n.facts.Config, n.want)) == 0) {
		return
	}
	edits := cmp.Or(n.facts.Invalid, "it is missing")
	if n.facts.Config != nil {
		edits = strings.Join(describeChanges(n.facts.Record.Config, n.facts.Config), "; ")
	}
	r.problems.add(true, n, "%s was edited on the host (%s); make the same change in the cluster file, or discard it with --overwrite", member.DefaultFile, edits)
}

func describeChanges(from, to keys.Keys) (lines []string) {
	for _, key := range differences(from, to).Names() {
		lines = append(lines, fmt.Sprintf("%s: %s -> %s", key, from.Show(key), to.Show(key)))
	}
	return lines
}

// fixedKeys says why a run cannot change a key of an existing member.
var fixedKeys = map[string]string{ // read-only
	"engine":               "create a new cluster instead",
	"witness":              "remove the member, and then add it again",
	"address":              "see docs/operate/members.md#change-an-address",
	"dataDir":              "see docs/deploy/run-a-member.md#replace-the-manager-leave-the-database-alone",
	"server.runDir":        "see docs/deploy/run-a-member.md#replace-the-manager-leave-the-database-alone",
	"store.embedded.dir":   "see docs/deploy/run-a-member.md#replace-the-manager-leave-the-database-alone",
	"server.osUser":        "replace the host instead",
	"storage.dssHome":      "create a new cluster instead",
	"setup.initOptions":    "they applied when the database was created",
	"store.prefix":         "see docs/deploy/store.md#move-to-another-store",
	"replication.user":     "see docs/deploy/rotate-secrets.md",
	"replication.password": "see docs/deploy/rotate-secrets.md",
	dcfNodeID:              "remove the member, and then add it again",
	dcfSSL:                 "see docs/deploy/security.md#dcf-and-shared-storage",
}

func (r *Rollout) checkFixedKeys(n *node) {
	if n.isNew() && !n.findings.HasData {
		return
	}
	from, to := n.current(), n.want
	refuse := func(wrong bool, key, advice string) {
		r.problems.add(wrong, n, "%s cannot change from %s to %s in a running cluster; %s", key, from.Show(key), to.Show(key), advice)
	}
	changes := from.Changes(to)
	for _, key := range changes.Names() {
		refuse(fixedKeys[key] != "", key, fixedKeys[key])
	}
	isAddedOrRemoved := func(key string) bool { return (from[key] == "") != (to[key] == "") }
	refuse(changes["settings.arbitration"] != "", "settings.arbitration", "create a new cluster instead")
	refuse(isAddedOrRemoved("store.endpoints"), "store.endpoints", fixedKeys["store.prefix"])
	refuse(changes["tls.authority"] != "" && !isAddedOrRemoved("tls.authority"), "tls.authority", fixedKeys["replication.password"])
	refuse(isAddedOrRemoved("tls.authority") && from["storage.dssHome"] != "", "tls.authority", fixedKeys[dcfSSL])
	refuse(to.Is("shadow") && !from.Is("shadow"), "shadow", "see docs/deploy/migrate-cm.md#hand-back-to-cm")
	view := n.site.view
	refuse(changes["partner.cluster"] != "" && from["partner.cluster"] != "" && view != nil && view.Paired, "partner.cluster", "run gausskit sdr stop first")
	modes := compatibilities(to)
	for name, mode := range compatibilities(from) {
		r.problems.add(modes[name] != "" && modes[name] != mode, n, "the database %s has the compatibility mode %s, which cannot change to %s", name, mode, modes[name])
	}
}

// compatibilities returns the mode of each openGauss database that a member creates.
func compatibilities(k keys.Keys) map[string]string {
	modes := map[string]string{}
	for _, item := range k.Items("setup.databases") {
		var d member.Database
		if json.Unmarshal(item, &d) == nil && k.IsOpenGauss() {
			modes[d.Name] = strings.ToUpper(cmp.Or(d.Compatibility, "A"))
		}
	}
	return modes
}

// checkServers requires that a new member gets the same server as the others.
func (r *Rollout) checkServers(nodes []*node) {
	equipped := where(slices.Concat(where(nodes, isEstablished), nodes), func(n *node) bool { return n.findings.Server != "" })
	for _, n := range nodes {
		switch {
		case n.lacksOpenGauss() && r.archiveName() == "":
			r.problems.add(true, n, "openGauss is not installed in %s; name its archive with the key archive, or with --archive", n.needs.Programs)
		case n.lacksOpenGauss() && r.archive != nil:
			r.problems.add(n.facts.Machine != r.archive.Machine, n, "the host's architecture is %s, but %s is for %s", n.facts.Machine, r.archiveName(), r.archive.Machine)
			r.problems.add(n.lacksInstance() && len(r.archive.PoolLacks) > 0, r.archiveName(),
				"it lacks %s, which shared storage needs; see %s#set-it-up", strings.Join(r.archive.PoolLacks, ", "), poolPage)
		case n.isNew() && n.findings.Server != "" && n.facts.Machine == equipped[0].facts.Machine:
			r.problems.add(n.findings.Server != equipped[0].findings.Server, n, "the host has another release of the server than %s", equipped[0].Name)
		}
		if r.archive != nil && n.findings.Server != "" && n.findings.Server != r.archive.Build {
			r.problems.add(true, n, "%s has another build of openGauss than %s; name the matching archive. For an upgrade, see docs/opengauss/upgrade.md",
				n.needs.Programs, r.archiveName())
		}
	}
}

// isNewer reports whether a manager belongs to a later release than this program.
func isNewer(manager string) bool {
	numbers := func(text string) []int {
		n := make([]int, 3)
		_, _ = fmt.Sscanf(strings.TrimPrefix(text, "v"), "%d.%d.%d", &n[0], &n[1], &n[2]) // an unknown version is 0
		return n
	}
	return slices.Compare(numbers(manager), numbers(version.Next())) > 0
}
