// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
)

// brokenSeed is a random seed that exposed a rule violation in the past.
type brokenSeed struct {
	seed  uint64
	theme hatest.Theme // the theme that the seed had when it violated the rule
	what  string
}

func brokenSeeds() []brokenSeed {
	return []brokenSeed{
		{294, hatest.ThemeOf(294), "a former primary was held, because the review compared positions on different timelines"},
		{2633, hatest.ThemeOf(2633), "the first primary was held, because its successor had never received its timeline"},
		{3429, hatest.ThemeOf(3429), "a standby of the first primary was held for the same reason"},
		{1000744, hatest.ThemeData, "a hold ended when the member had recycled the WAL that showed its commits"},
		{1002200, hatest.ThemeOf(1002200), "an elected standby did not start, because another one had more unconfirmed WAL"},
		{1101926, hatest.ThemeOf(1101926), "the same as 2633, after a first term without a promotion"},
		{1104377, hatest.ThemeData, "a forced failover was recorded as lossless on the word of a restored primary"},
		{1105506, hatest.ThemeData, "the judge counted the status of an asynchronous standby as a confirmation"},
		{1101845, hatest.ThemeOf(1101845), "the end of a failed candidate's WAL was taken for a position on the last primary's timeline"},
		{1201769, hatest.ThemeOf(1201769), "the second primary was held, because the first one was elected again"},
		{1202546, hatest.ThemeOf(1202546), "the judge objected to the hold of a first primary whose promotion was never recorded"},
		{1319408, hatest.ThemeOf(1319408), "the loss of an asynchronous failover was blamed on the restart before it"},
		{27010104828, hatest.ThemeOf(27010104828), "after an unrecorded promotion, a standby's position was taken for the primary's"},
		{27010130849, hatest.ThemeOf(27010130849), "the judge expected a held cascade standby to receive WAL"},
		{27010221619, hatest.ThemeOf(27010221619), "a standby that crashed as its rebuild began forgot what it had confirmed"},
		{27010264157, hatest.ThemeOf(27010264157), "the database's first timeline was taken for that of a cascade standby's failed promotion"},
		{27010142270, hatest.ThemeOf(27010142270), "the judge forgot that a promotion was forced when the store was wiped"},
		{27010164602, hatest.ThemeOf(27010164602), "the judge objected to the hold of a member that the first election had not seen"},
		{27010165880, hatest.ThemeOf(27010165880), "the first primary was held, because its manager had restarted before the promotion"},
		{27010216775, hatest.ThemeOf(27010216775), "a change of the main standby hid the promotion of the cluster from the review"},
		{27010106711, hatest.ThemeOf(27010106711), "a late start marked promoted storage while no manager ran, and no operator promoted it again"},
		{27010149115, hatest.ThemeOf(27010149115), "a recovery waited for the position of a member that had been removed by force"},
		{2375784552013, hatest.ThemeOf(2375784552013), "a recovery waited for the position of an elected member that had lost WAL"},
		{1111580, hatest.ThemeOf(1111580), "a cascade standby that had been primary by force stayed out after its successor's promotion failed"},
		{8, hatest.ThemeData, "a switchover that had lost its primary blocked every forced failover"},
		{77, hatest.ThemeData, "a primary restarted in place on data from before its promotion"},
		{324, hatest.ThemeData, "a restored host resumed its term with data from before its promotion"},
		{3909238365, hatest.ThemeOf(3909238365), "a primary whose server had crashed renewed its term, and its standbys took the late record for a restored store"},
		{3909256968, hatest.ThemeOf(3909256968), "a term for a running primary began after the server had stopped, and its promotion was taken for one by hand"},
		{3909252222, hatest.ThemeOf(3909252222), "a failover was forced during a promotion, and the check still expected the probe's veto"},
		{3909210795, hatest.ThemeOf(3909210795), "a simulated server chose the timeline that a failed promotion had made void"},
		{4400012105, hatest.ThemeOf(4400012105), "a cascade standby promoted by force died before that was recorded, and later terms promoted nobody"},
		{1302267024, hatest.ThemeOf(1302267024), "the last primary had been made one by force, against its tag, and the promotion after it failed: nobody could lead"},
		{1302263324, hatest.ThemeOf(1302263324), "a cascade standby that had been primary by force took over again, because a rule still named it"},
		{1302274258, hatest.ThemeOf(1302274258), "a member on which no rule counted was copied anew, and the one on which they did was being copied, too"},
		{1302274906, hatest.ThemeOf(1302274906), "servers whose managers were dead streamed from each other, and that was taken for a decision"},
		{2200003163, hatest.ThemeOf(2200003163), "a cascade standby that had been primary by force followed its parent from before, which turned to it late"},
		{2200200202, hatest.ThemeOf(2200200202), "the only standby that had confirmed some rows was removed by force, and the rules still promised them"},
		{2400004232, hatest.ThemeOf(2400004232), "a cascade standby whose promotion had failed twice was taken for the last primary"},
		{2400037259, hatest.ThemeOf(2400037259), "the faults ended, but not that of a server whose data had been exchanged"},
		{2700003591, hatest.ThemeOf(2700003591), "a cluster without a holder had to follow another by force, and what a frozen primary still acknowledged counted as promised"},
		{3600017317, hatest.ThemeOf(3600017317), "the promotions of a switchover failed again and again, and pushed the failovers that the limit counts out of the log"},
		{3600034022, hatest.ThemeOf(3600034022), "a member that had failed over handed the grant on before it was promoted, and that was called a switchover"},
		{359, hatest.ThemeAny, "a server was stopped at once, and who took its place without the end of the log was on record as its heir"},
		{3800026695, hatest.ThemeOf(3800026695), "a superseded cluster was promoted with the other one's log, and its own writes, which that lacks, counted as kept"},
		{4200000819, hatest.ThemeFailSafe, "the successors changed, and the primary went on by the pledges of those from before when its lease was revoked"},
		{4200002330, hatest.ThemeFailSafe, "leases became shorter, and a primary went on by a longer pledge of before, which it had forgotten"},
		{4300002115, hatest.ThemeFailSafe, "the last primary had all, and counted as late by what it had lacked as a standby"},
		{5100000510, hatest.ThemeSource, "one member was to be promoted by force, and another one ignored its veto"},
		{5100002683, hatest.ThemeSource, "the partner was promoted, and its record lacked the server that accepted writes"},
		{3100003143, hatest.ThemeSource, "a main standby without a manager went on with the other cluster, and was elected for its newer timeline"},
		{3100001800, hatest.ThemeSource, "a cluster whose promotion was cut short went on with the other one, and nobody could lead for being on its timeline"},
		{3100011600, hatest.ThemeSource, "a primary whose place another cluster had taken named itself as its heir, which a pause forbids of others only"},
		{6200007014, hatest.ThemeOf(6200007014), "a new primary's manager was started again, and did not wait for the one before any more to notice that it is none"},
		{1626, hatest.ThemeHand, "a new primary's manager was started again, and called its server the one for writes before it had read the records"},
		{6900043879, hatest.ThemeOf(6900043879), "a member that had gone on with the partner was elected after a term whose promotion was cut short"},
		{3800028699, hatest.ThemeOf(3800028699), "the only fit standby had come while the primary went by pledges, and was not on the list of those who may lead yet"},
		{3800031126, hatest.ThemeOf(3800031126), "a primary that was cut off counted its signs by longer settings than its successor had"},
		{7600039349, hatest.ThemeOf(7600039349), "a new run of a manager could not look at the server that the run before had left writable, and never stopped it"},
		{7600067570, hatest.ThemeOf(7600067570), "a holder on an older timeline was not promoted, and who had all of the newest one lagged behind its end"},
		{7600098871, hatest.ThemeOf(7600098871), "a cluster was promoted by force behind a site that was stopped, and nobody copied that one anew"},
		{7700062571, hatest.ThemeOf(7700062571), "a cascade standby was vetoed as its lease ran out, and went on streaming from one that had turned to it"},
		{7800003591, hatest.ThemeOf(7800003591), "the other cluster was promoted without this one's log and ended before it, and that counted as having all of its rows"},
		{7900075039, hatest.ThemeOf(7900075039), "a manager ended before it had judged its server, and disarmed the watchdog that the run before had armed"},
		{7600134911, hatest.ThemeOf(7600134911), "a manager that was configured to look only began again without the store, and left its primary writable"},
		{8000024163, hatest.ThemeOf(8000024163), "a manager that was configured for quorum mode called its server the one for writes in a cluster of lease mode"},
		{8000004567, hatest.ThemeOf(8000004567), "a server of a frozen host came up as one of a standby cluster during the promotion, and that was taken for another tool's doing"},
		{8000194058, hatest.ThemeOf(8000194058), "a cascade standby was taken for the last primary, because the promotion of its heir was not on record"},
		{8100005191, hatest.ThemeOf(8100005191), "a second promotion in one term began a timeline above that of the partner, which had been promoted in the cluster's place"},
		{8200030174, hatest.ThemeOf(8200030174), "a holder whose manager was killed before the promotion streamed from one that had turned to it, until the next term"},
		{8200251487, hatest.ThemeOf(8200251487), "a manager was killed as it asked for the first term, the order was withdrawn, and its next run stopped the other manager's primary"},
		{8200256516, hatest.ThemeOf(8200256516), "a primary without the store kept a standby, and called itself the one for writes beside its successor by force"},
		{8300020219, hatest.ThemeOf(8300020219), "a primary whose new lease was revoked went by older pledges, and its watchdog by the lease"},
		{8300081141, hatest.ThemeOf(8300081141), "standbys turned away from a primary for the silence during its promotion"},
		{8300082299, hatest.ThemeOf(8300082299), "a manager whose member was removed while it was cut off never wrote its status again"},
		{8400074839, hatest.ThemeCascade, "two holders in a row were never promoted, and the first one streamed in a circle"},
		{8400093428, hatest.ThemeFailSafe, "a holder that waited for its watchdog streamed in a circle until it had lost the grant"},
		{8400202535, hatest.ThemeSource, "a server was left running after a veto, and the run before had told it to be promoted"},
		{8500086782, hatest.ThemeOf(8500086782), "a cascade standby was promoted by force, that never came on record, and nobody could lead"},
		{8600022481, hatest.ThemeOf(8600022481), "a primary whose server was down went by its lease, and its successor did not wait for one that tells of no writes"},
		{8400069448, hatest.ThemeFailSafe, "a primary on pledges got a shorter lease, asked for short pledges, and went by the longer ones"},
		{8700044895, hatest.ThemeOf(8700044895), "a take-over made replication asynchronous, and a member was promoted that lacked what had been confirmed"},
		{8700165417, hatest.ThemeOf(8700165417), "a new manager that could not look any more stopped a primary of quorum mode, on records that it had not read itself"},
		{8800024281, hatest.ThemeOf(8800024281), "an order to follow of the run before arrived after a veto, and closed a circle"},
		{8800064059, hatest.ThemeOf(8800064059), "a primary on pledges got a lease with a longer margin, and its watchdog was set by the shorter one"},
		{8800202063, hatest.ThemeOf(8800202063), "a member left an idle group of three, and one of the others took no log"},
		{8700167071, hatest.ThemeOf(8700167071), "a manager without a watchdog was killed as it asked for the first term, and its next run stopped the other manager's primary"},
		{8810022891, hatest.ThemeFailSafe, "the simulated operator asked for quorum mode without confirmations, and was refused"},
		{9200000040, hatest.ThemeOf(9200000040), "the only voting standby had diverged at an earlier fork, and its repeated elections kept it from rejoining"},
		{9300007953, hatest.ThemeOf(9300007953), "a member that was down during the first election became the first primary of an empty store"},
		{9300004454, hatest.ThemeOf(9300004454), "new statuses in a store that was refilled with an older term looked like a conflict"},
		{9300006796, hatest.ThemeOf(9300006796), "a read of an empty store confirmed the leader lock"},
		{9300004981, hatest.ThemeOf(9300004981), "the judge forgot a promotion in progress when the store was wiped, and reported a cycle"},
		{8500087582, hatest.ThemeCascade, "the same, with a cascade standby"},
		{9300005038, hatest.ThemeTail, "the store was emptied while a new primary waited for the claim of the former one to expire"},
		{20504, hatest.ThemeShadow, "a timeline of the other tool was taken for one that was begun by hand; a member that was still on it won an election"},
		{2081600498, hatest.ThemeOf(2081600498), "members whose copy was interrupted were taken for hosts without their volumes"},
		{8300082004, hatest.ThemeCascade, "a standby with stale records followed a former primary that had become its cascade standby"},
		{8600024151, hatest.ThemeHand, "the judge took a refill from newer records for the expiry of a pause"},
		{592, hatest.ThemeShadow, "after a take-over, standbys voted in quorum mode although they had pledged"},
		{104414, hatest.ThemeCut, "a founder that froze kept a database of its own"},
		{122575, hatest.ThemeOps, "a founder whose lease was revoked kept a database of its own"},
		{134422, hatest.ThemeCut, "a switchover on record, and the heir had not got the end of the log"},
		{142238, hatest.ThemeCut, "the only member with the log was tagged never-promote, and had been primary by force"},
		{164733, hatest.ThemeHand, "the last primary had everything, and a rule of its predecessor demanded more"},
		{300011143, hatest.ThemeSource, "a holder with everything was cut short as it became primary, and a rule of its predecessor demanded more"},
		{530000009, hatest.ThemeCascade, "a verdict of safe stood on a former holder that had never been primary, and not on the one that had"},
		{121055, hatest.ThemeShadow, "a member that had asked for the first term, in vain, started the server that it had stopped"},
		{17651, hatest.ThemeTail, "a primary called itself the one for writes while one that was outvoted two terms ago still did"},
		{59869, hatest.ThemeSource, "data thrown away by an order of an earlier term, and the other copy was being replaced, too"},
		{71049, hatest.ThemeSource, "log that a failover had given up was missed in the cluster that followed another, so that one went on without its rows"},
		{180, hatest.ThemeStorage, "a primary waited for a second reform, and was given up after the time of one"},
		{5018022, hatest.ThemeStorage, "the same, and the first reform had begun before its silence was seen"},
		{6004548, hatest.ThemeStorage, "a reform was due for long, because the primary could not be asked"},
		{916655, hatest.ThemeDCF, "a follower that took no log was given a vote, and no majority had log any more"},
		{7661, hatest.ThemeDCF, "a node left the group while the only other follower had ceased to take log"},
		{3003722, hatest.ThemeDCF, "the same, and the leader's last look was older than that"},
		{3901, hatest.ThemeDCF, "a follower was refused log that it did not lack any more"},
		{61179, hatest.ThemeDCF, "a member that was about to leave was counted on for log"},
		{9316, hatest.ThemeDCF, "a survivor led in the term of the one whose place it took"},
		{6631, hatest.ThemeDCF, "a survivor went on deciding alone while another was only named"},
		{4006400, hatest.ThemeDCF, "an order of minority mode was late, and came when the majority decided again"},
		{4013572, hatest.ThemeDCF, "a member that was to be copied again led, and waited for a leader"},
		{4022606, hatest.ThemeDCF, "a member was copied by force while its log was counted for the first majority"},
		{4026014, hatest.ThemeDCF, "a member that was being copied was counted on for log"},
		{2081725083, hatest.ThemeOf(2081725083), "a refill that restored a newer list of successors was taken for a change of the list"},
		{5018309, hatest.ThemeDCF, "a member that was about to leave was to decide alone, and kept down"},
		{6000871, hatest.ThemeDCF, "a follower gave up its vote when two others had just ceased to take log"},
		{8035012, hatest.ThemeDCF, "an order by force that was called off came at the end of a copy"},
		{8032280, hatest.ThemeDCF, "a survivor began in an older term than that of the leader it took the place of"},
		{9101164, hatest.ThemeDCF, "an order was called off, and a member ran that was still to be copied for the one before"},
		{9200765, hatest.ThemeDCF, "a member gave up its vote on an agreement from before it crashed"},
		{3006857, hatest.ThemeDCF, "a leader that had hung learned late that a majority had its row"},
	}
}

// TestSeedsThatBrokeARule reruns the seeds that once violated a rule.
func TestSeedsThatBrokeARule(t *testing.T) {
	for _, test := range brokenSeeds() {
		o := hatest.RandomOptions(test.seed, 0)
		if test.theme == hatest.ThemeOf(test.seed) || test.theme >= hatest.ThemeCascade || test.theme == hatest.ThemeTail || test.seed > 8e9 {
			o = hatest.ThemedOptions(test.seed, 0, test.theme)
		}
		for _, o := range []hatest.Options{o, hatest.WithoutEstimates(o)} { // the older seeds were found without estimates
			if r := hatest.Explain(hatest.RunSchedule(o, hatest.RandomSchedule(test.seed, o, test.theme))); r.Broken != nil {
				t.Errorf("a fixed fault has returned: %s\n%s", test.what, r.String())
			}
		}
	}
}
