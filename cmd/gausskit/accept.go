// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (p *program) acceptCommand() *cobra.Command {
	reason, revoke := "", false
	cmd := &cobra.Command{
		Use:   "accept CODE [MEMBER]",
		Short: "Accept an alarm that describes an intended state",
		Long: "Accept the current alarms with this code, or only those of one member. An accepted alarm no longer fails\n" +
			"gausskit status --check. The same code with a different cause is raised again. The managers act as before.",
		Example: "  gausskit accept unconfirmed-commits --reason \"loads can be repeated\"\n  gausskit accept unconfirmed-commits --revoke",
		Args:    count(1, 2, "an alarm code and at most one member"),
		RunE: func(cmd *cobra.Command, args []string) error {
			member, err := memberOf(args[1:])
			if err != nil {
				return err
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			code := ha.AlarmCode(args[0])
			if revoke {
				return p.changeAcceptances(cmd.Context(), "revoked: ", func(ctx context.Context, admin *ha.Admin) ([]ha.Acceptance, error) {
					return admin.RevokeAcceptance(ctx, code, member)
				})
			}
			if reason, err = p.withReason(reason, "Reason: "); err != nil {
				return err
			}
			return p.changeAcceptances(cmd.Context(), "accepted: ", func(ctx context.Context, admin *ha.Admin) ([]ha.Acceptance, error) {
				return admin.AcceptAlarm(ctx, code, member, reason)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why the state is intended; this `text` is recorded with your user name")
	cmd.Flags().BoolVar(&revoke, "revoke", false, "delete the acceptance, so that the alarm is raised again")
	return cmd
}

// changeAcceptances runs a change, and prints the acceptances that it has affected.
func (p *program) changeAcceptances(ctx context.Context, label string, change func(context.Context, *ha.Admin) ([]ha.Acceptance, error)) error {
	return p.withStore(ctx, func(ctx context.Context, store dcs.Store) error {
		admin, err := p.admin(store)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		changed, err := change(ctx, admin)
		if err != nil {
			return err
		}
		if p.options.output == outputJSON {
			return p.writeJSON(changed)
		}
		p.writeAcceptances(p.out, label, changed)
		return nil
	})
}

func (p *program) writeAcceptances(w io.Writer, label string, list []ha.Acceptance) {
	for _, a := range list {
		p.wrapped(w, label, words(acceptanceText(a)+": "+a.Text), faint)
	}
}

func acceptanceText(a ha.Acceptance) string {
	return fmt.Sprintf("%s (by %s on %s: %s)", alarmName(a.Code, a.Member), a.By, time.Unix(0, a.Wall).Format(time.DateOnly), a.Reason)
}

// writeAcceptanceStates prints the acceptances. It omits the text of one that covers no current alarm.
func (p *program) writeAcceptanceStates(w io.Writer, s *ha.ClusterStatus) {
	accepted, active := s.AcceptedAlarms(), s.ActiveAlarms()
	for _, a := range s.Accepted {
		same := func(alarm ha.Alarm) bool {
			return alarm.Code == a.Code && (alarm.Member == a.Member || (a.Member == "" && alarm.Member == s.Primary))
		}
		switch {
		case slices.ContainsFunc(accepted, same):
			p.writeAcceptances(w, "accepted: ", []ha.Acceptance{a})
		case slices.ContainsFunc(active, same):
			p.wrapped(w, "accepted: ", words(acceptanceText(a)+", but only for an earlier outage or cause; to cover this one, run gausskit accept again"), faint)
		default:
			p.wrapped(w, "accepted: ", words(acceptanceText(a)+"; not raised now"), faint)
		}
	}
}

// alarmName returns a text such as "manager-down on m2".
func alarmName(code ha.AlarmCode, member ha.MemberID) string {
	if member == "" {
		return string(code)
	}
	return fmt.Sprintf("%s on %s", code, member)
}
