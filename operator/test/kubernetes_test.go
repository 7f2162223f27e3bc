// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

var (
	duration = flag.Duration("duration", 0, "how long TestRandom plays scenarios")
	seed     = flag.Uint64("seed", 0, "the seed of TestRandom; 0 chooses one")
)

func newTime(t time.Time) *metav1.Time { return new(metav1.NewTime(t)) }

func serverAt(dsn string) untidy.Server { return untidy.Server{Name: "the restored cluster", DSN: dsn} }

// play runs a scenario as a subtest, and then compares the data. It returns false after a failure.
func (d *database) play(s scenario) bool {
	parent := d.T
	defer func() { d.T = parent }()
	return parent.Run(s.name, func(t *testing.T) {
		d.T = t
		d.writer.Gap()
		s.play(d)
		d.settle()
		d.check()
		t.Logf("RESULT %s: the longest gap was %v; %d rows are present", t.Name(), d.writer.Gap().Round(10*time.Millisecond), len(d.writer.Rows()))
	})
}

func (d *database) playAll(scenarios []scenario) {
	for _, s := range scenarios {
		if !d.play(s) {
			d.FailNow()
		}
	}
}

func TestPostgreSQL(t *testing.T) {
	newSite(t).newDatabase(postgresImage).playAll(slices.Concat(faults(), changes()))
}

func TestOpenGauss(t *testing.T) {
	if os.Getenv("GAUSSHOME") == "" {
		t.Skip("GAUSSHOME is not set")
	}
	newOpenGauss(t, gaussImage).playAll(slices.Concat(faults(), changes()))
}

const smallGauss = "engine: opengauss, storage: {size: 2560Mi}, application: {compatibility: PG}," +
	"parameters: {wal_keep_segments: 8, checkpoint_segments: 8, shared_buffers: 128MB, cstore_buffers: 16MB}"

func newOpenGauss(t *testing.T, image string) *database {
	s := newSite(t)
	s.slow = true
	s.prepare()
	return s.start(fmt.Sprintf("image: '%s', %s", image, smallGauss))
}

// TestOpenGaussImages upgrades a cluster from the first release in GAUSSHOMES to the second, after an undo.
func TestOpenGaussImages(t *testing.T) {
	if !strings.Contains(os.Getenv("GAUSSHOMES"), ":") {
		t.Skip("GAUSSHOMES does not list two releases")
	}
	const old, next, annotation = "opengauss:0", "opengauss:1", "gausskit.github.io/commit-upgrade"
	arrives := func(d *database, image, phase string) {
		d.await(4*time.Minute, func() error {
			if db := d.resource().Status.Database; db.Next != nil || db.Image.Name != image {
				return fmt.Errorf("the database is %+v, want the image %s", db, image)
			}
			return nil
		})
		d.settle()
		if out := d.gausskit(d.primary().Name, "upgrade", "--status"); !strings.Contains(out, phase) {
			d.Errorf("the upgrade's status is %q, want %q", out, phase)
		}
	}
	newOpenGauss(t, old).playAll([]scenario{
		{"Undo", func(d *database) {
			d.rolls(func() { d.edit("image: '%s'", next) })
			d.refuses("Waiting", annotation)
			d.edit("image: '%s'", old)
			arrives(d, old, ": undone")
		}},
		{"Commit", func(d *database) {
			d.kubectl("annotate", "gk", d.name, annotation+"="+next)
			d.rolls(func() { d.edit("image: '%s'", next) })
			arrives(d, next, ": done")
		}},
		{"AllPodsDeleted", deleteAllPods},
	})
}

// TestRandom plays every scenario in a random order, again and again.
func TestRandom(t *testing.T) {
	if *duration == 0 {
		t.Skip("-duration is not set")
	}
	chosen := *seed
	for chosen == 0 {
		chosen = rand.Uint64N(1 << 32)
	}
	t.Logf("RESULT the seed is %d", chosen)
	random, d := rand.New(rand.NewPCG(chosen, 0)), newSite(t).newDatabase(postgresImage)
	played := 0
	for end := time.Now().Add(*duration); time.Now().Before(end); {
		all := slices.Concat(faults(), changes())
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		for ; len(all) > 0 && time.Now().Before(end); all, played = all[1:], played+1 {
			d.playAll(all[:1])
		}
	}
	t.Logf("RESULT %d scenarios; the oracle compared %d rows, after %+v", played, d.oracle.Compared(), d.oracle.Counts())
}

// TestImages upgrades a cluster, with the mistakes that can be made on the way.
func TestImages(t *testing.T) {
	if untidy.OlderMinor(installedBin()) == installedBin() || os.Getenv("PGBIN") == "" {
		t.Skip("OLDPGBIN and PGBIN are not set")
	}
	d := newSite(t).newDatabase(olderImage)
	refused := func(image, reason, text string) scenario {
		return scenario{"Refused", func(d *database) {
			current := d.resource().Spec.Image
			d.keepsPods(func() {
				d.edit("image: '%s'", image)
				d.refuses(reason, text)
				d.edit("image: '%s'", current)
			})
		}}
	}
	d.playAll([]scenario{
		refused("postgres:mistyped", "CheckingImage", "cannot start"),
		refused(operatorImage, "CheckFailed", "no program postgres"),
		refused(otherLibcImage, "ImageRefused", objects.AllowLibcAnnotation),
		{"Minor", func(d *database) { d.rolls(func() { d.edit("image: '%s'", postgresImage) }) }},
		{"WAL", func(d *database) { d.rolls(func() { d.edit("storage: {wal: {size: 1Gi}}") }) }},
		{"Major", upgradeMajor},
		{"KeptWAL", (*database).hasWALVolumes},
		refused(postgresImage, "ImageRefused", "cannot read the data"),
		{"AllPodsDeleted", deleteAllPods},
		{"Restore", restore},
	})
}

// upgradeMajor leaves a prepared transaction open at first, which blocks the upgrade without harm.
func upgradeMajor(d *database) {
	d.expect(d.writes(), "BEGIN; CREATE TABLE blocker (); PREPARE TRANSACTION 'blocker'", "")
	d.rolls(func() { d.edit("image: '%s'", newerImage) })
	d.refuses("UpgradingFailed", "prepared")
	resume, err := d.oracle.FinishPrepared(d.Context(), serverAt(d.writes()))
	defer resume()
	d.must(err)
	d.expect(d.writes(), "ROLLBACK PREPARED 'blocker'", "")
	d.settle()
	d.everywhere("SELECT current_setting('server_version_num')::int / 10000", untidy.Major(os.Getenv("PGBIN")))
}

// TestManual follows the manual from its first example, with an arbitrary user ID, and ends with a restore
// under the same name after all volumes were lost.
func TestManual(t *testing.T) {
	s := newSite(t)
	s.prepare()
	page, err := os.ReadFile("../../docs/deploy/kubernetes.md")
	s.must(err)
	example := string(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(page)[1])
	example = regexp.MustCompile(`image: \S+`).ReplaceAllString(example, "image: "+postgresImage)
	example += "  pod: {securityContext: {runAsUser: 1000710000, fsGroupChangePolicy: Always}}\n  " + adminRole + "\n"
	s.apply("%s", example)
	s.kubectl("wait", "gk/orders", "--for=condition=Ready", "--timeout=3m")
	d := &database{cluster: cluster{s, "orders"}}
	s.expect(s.secret("orders-app", "uri"), "CREATE TABLE mine (); SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()", "t")
	d.settle()
	s.await(time.Minute, func() error {
		if table := s.kubectl("get", "gk"); !regexp.MustCompile(`orders +orders-\d +3/3 +Healthy +<1Mi +Applied`).MatchString(table) {
			return fmt.Errorf("kubectl get prints %q, want the primary, the health and the lag", table)
		}
		return nil
	})
	if text := s.kubectl("logs", d.primary().Name); !strings.Contains(text, "ready to accept connections") {
		t.Errorf("kubectl logs prints %q, want the server's log", text)
	}
	dsn := d.writes()
	d.writer = s.write("rows", func() string { return dsn })
	d.rolls(func() { d.edit("%s", backupSpec) })
	d.settle()
	_, rows := d.archived()
	d.writer.stop()

	s.kubectl("delete", "gk", "orders")
	s.kubectl("delete", "pvc", "-l", objects.ClusterLabel+"=orders", "--wait=false")
	s.apply("%s  %s\n", example, backupSpec)
	d.refuses("BackupsFound", "spec.restore")
	d.edit("restore: {claimName: backups}")
	d.settle()
	s.expect(d.writes(), "SELECT pg_is_in_recovery()", "f") // kube-proxy can lag behind the condition
	s.must(d.writer.lost(t.Context(), d.writes(), rows))
	s.expect(s.secret("orders-app", "uri"), "SELECT count(*) FROM mine", "0")
}

// TestSingleMember grows a cluster of one member to three in quorum mode, and then empties all volumes.
func TestSingleMember(t *testing.T) {
	s := newSite(t)
	s.prepare()
	d := s.start(fmt.Sprintf("image: '%s', instances: 1, storage: {size: 1Gi}", postgresImage))
	d.playAll([]scenario{
		{"NewPod", func(d *database) { d.edit("resources: {requests: {memory: 100Mi}}") }},
		{"APIOutage", func(d *database) {
			d.must(d.lab.FreezeAPI(d.Context()))
			<-time.After(15 * time.Second) // longer than the members' leases
			d.writer.awaitWrite(d.site, time.Second)
			d.must(d.lab.ThawAPI(d.Context()))
		}},
		{"Grow", func(d *database) { d.edit("instances: 3") }},
		{"KilledNode", killNode},
	})
	d.writer.stop()

	for _, pod := range d.pods() { // no empty database may take the place of a lost one
		s.must(s.lab.Kill(t.Context(), pod.Spec.NodeName))
		s.must(s.lab.DestroyVolume(t.Context(), s.namespace, pod.Name))
	}
	for _, node := range kubelab.Workers() {
		s.must(s.lab.Restart(t.Context(), node))
	}
	s.await(time.Minute, func() error { return d.is(map[string][]string{api.Ready: {"WritesBlocked", "NoPrimary"}}) })
	if testkit.Poll(15*time.Second, func() bool { return d.resource().Status.Primary != "" }) {
		t.Errorf("%s is the primary after all volumes were emptied, want none", d.resource().Status.Primary)
	}
}
