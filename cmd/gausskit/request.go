// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// orderFlags are the flags of all commands that start an operation.
type orderFlags struct {
	yes, dryRun bool
	postpone    bool // only restart has this flag
	reason      string
	limit       time.Duration
}

func (f *orderFlags) add(cmd *cobra.Command, limit time.Duration) {
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "show the plan and its risk without changing anything")
	cmd.Flags().StringVar(&f.reason, "reason", "", "`text` to record as the reason")
	cmd.Flags().DurationVar(&f.limit, "timeout", limit, "how long to wait for the operation; 0 waits forever")
}

// requestCommand sets up cmd to plan, confirm and run an operation. The order function builds the
// operation from the arguments.
func (p *program) requestCommand(cmd *cobra.Command, limit time.Duration, order func(args []string, reason string) (ha.Order, error)) *cobra.Command {
	return p.plannedCommand(cmd, limit, order, p.planner)
}

// plannedCommand is like requestCommand, with a function that creates the planner.
func (p *program) plannedCommand(cmd *cobra.Command, limit time.Duration, order func(args []string,
	reason string) (ha.Order, error), plan func(*ha.Admin, ha.Order) planner) *cobra.Command {
	var f orderFlags
	f.add(cmd, limit)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := p.find(cmd); err != nil {
			return err
		}
		o, err := order(args, f.reason)
		if err != nil {
			return err
		}
		return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
			admin, err := p.admin(store)
			if err != nil {
				return err
			}
			return p.execute(ctx, store, plan(admin, o), f)
		})
	}
	return cmd
}

// replans is the maximum number of retries when the cluster changes between planning an operation
// and starting it.
const replans = 20

// planner plans an operation against the cluster's current state.
type planner func(context.Context) (ha.Plan, error)

func (p *program) planner(admin *ha.Admin, o ha.Order) planner {
	return func(ctx context.Context) (ha.Plan, error) {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		return admin.Plan(ctx, o)
	}
}

// execute shows an operation's plan, asks for confirmation, and waits for the result.
func (p *program) execute(ctx context.Context, store dcs.Store, planned planner, f orderFlags) error {
	admin, err := p.admin(store)
	if err != nil {
		return err
	}
	var seen ha.Plan
	for try := 0; ; try++ {
		plan, err := planned(ctx)
		if err != nil {
			return err
		}
		if f.dryRun {
			return p.showPlan(plan)
		}
		if plan.Refused == "" && !samePlanText(&seen, &plan) {
			writePlan(p, p.errOut, &plan)
			if !f.yes {
				if err := p.confirm("Go ahead?"); err != nil {
					return err
				}
			}
			seen = plan
		}
		answer, err := p.apply(ctx, store, admin, plan, f.limit)
		if errors.Is(err, ha.ErrPlanStale) && try < replans {
			continue
		}
		if err == nil && plan.Order.Kind == ha.OrderStop {
			answer.Why = withShortfalls(ctx, admin, answer)
		}
		return p.report(&plan, answer, err)
	}
}

// samePlanText reports whether two plans have the same text, so that a user who confirmed one need
// not be asked again.
func samePlanText(a, b *ha.Plan) bool {
	return a.Order.Kind == b.Order.Kind && a.Primary == b.Primary && a.Target == b.Target && a.Risk == b.Risk && reflect.DeepEqual(a.Steps, b.Steps)
}

// showPlan prints the result of a dry run.
func (p *program) showPlan(plan ha.Plan) error {
	err := error(nil)
	if p.options.output == outputJSON {
		err = p.writeJSON(plan)
	} else if plan.Refused == "" || len(plan.Steps) > 0 { // for a refused plan, the returned error gives the reason
		writePlan(p, p.out, &plan)
	}
	if err == nil && plan.Refused != "" {
		err = &ha.RefusedError{
			Order:      plan.Order.Kind,
			Why:        plan.Refused,
			Code:       plan.Code,
			Ineligible: plan.Ineligible,
			Verdicts:   plan.Verdicts,
			Obstacles:  plan.Obstacles,
		}
	}
	return err
}

// writePlan prints a plan for the operator to review.
func writePlan(p *program, w io.Writer, plan *ha.Plan) {
	heading := "%s of %s"
	what := cause.Operation(plan.Order.Kind.String())
	switch plan.Order.Kind {
	case ha.OrderConfig:
		what = "new settings"
	case ha.OrderRemove:
		what, heading = "removal of "+p.paint(bold, string(cmp.Or(plan.Target, plan.Order.Member))), "%s from %s"
	case ha.OrderApprove, ha.OrderCancel, ha.OrderEndDowntime:
		heading = "%s in %s"
	}
	fmt.Fprintf(w, heading, what, p.paint(bold, plan.Cluster))
	switch to := p.paint(bold, string(plan.Target)); {
	case plan.Target == "", plan.Order.Kind == ha.OrderRemove:
	case plan.Primary != "" && plan.Primary != plan.Target && (plan.Order.Kind == ha.OrderSwitchover || plan.Order.Kind == ha.OrderFailover):
		fmt.Fprintf(w, " from %s to %s", p.paint(bold, string(plan.Primary)), to)
	default:
		fmt.Fprintf(w, ": %s", to)
	}
	fmt.Fprintln(w)
	for i, step := range plan.Steps {
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), words(step), plainStyle)
	}
	if plan.Risk != "" {
		p.wrapped(w, "Risk: ", words(plan.Risk), red)
	}
	switch {
	case plan.Loss == (ha.Loss{}):
	case plan.Loss.Kind == ha.LossSafe:
		fmt.Fprintln(w, "No acknowledged writes will be lost.")
	default:
		p.wrapped(w, "Data loss: ", plain(plan.Loss.String()), plainStyle)
	}
}

// apply runs a plan and shows its progress. It can be interrupted.
func (p *program) apply(ctx context.Context, store dcs.Store, admin *ha.Admin, plan ha.Plan, limit time.Duration) (ha.Answer, error) {
	ctx, stop := interruptible(ctx)
	defer stop()
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	run := admin.Apply
	if plan.Order.Kind == ha.OrderConfig {
		run = func(ctx context.Context, plan ha.Plan) (ha.Answer, error) { return applySettings(ctx, admin, plan) }
	}
	watch, end := context.WithCancel(ctx)
	var statuses <-chan ha.ClusterStatus
	if p.screen.out {
		statuses = admin.Watch(watch)
	}
	updates := func() <-chan dcs.Update { return store.Watch(watch, ha.KeysOf(plan.Cluster).State()) }
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		p.printProgress(watch, statuses, updates)
	}()
	answer, err := run(ctx, plan)
	end()
	<-printed
	return answer, err
}

// printProgress prints each change in a member's status, and each outage of the store, until both channels
// are nil or closed. The function watch opens the channel of updates, which ends with ctx.
func (p *program) printProgress(ctx context.Context, statuses <-chan ha.ClusterStatus, watch func() <-chan dcs.Update) {
	begin, updates := time.Now(), watch()
	show := func(text string) {
		fmt.Fprintln(p.errOut, p.paint(faint, fmt.Sprintf("%6.1f s  %s", time.Since(begin).Seconds(), text)))
	}
	var last *ha.ClusterStatus
	unavailable := false
	for statuses != nil || updates != nil {
		select {
		case s, ok := <-statuses:
			if !ok {
				statuses = nil
				continue
			}
			for _, text := range changes(last, &s) {
				show(text)
			}
			last = &s
		case u, ok := <-updates:
			switch {
			case !ok:
				updates = nil
			case ctx.Err() != nil:
			case errors.Is(u.Err, dcs.ErrWentBack): // which ends the watch
				show("the store has gone back to an earlier state, and may have lost the request")
				updates = watch()
				continue
			case u.Err != nil && !unavailable:
				show("still waiting for the result, but the store is unavailable: " + u.Err.Error())
			case u.Err == nil && unavailable:
				show("the store is available again")
			}
			unavailable = u.Err != nil
		}
	}
}

// report prints the outcome of an operation.
func (p *program) report(plan *ha.Plan, answer ha.Answer, err error) error {
	var refused *ha.RefusedError
	_, unconfirmed := errors.AsType[unconfirmedError](err)
	if p.options.output == outputJSON && (err == nil || unconfirmed || errors.As(err, &refused)) {
		if refused != nil && answer.Code == 0 {
			answer = ha.Answer{Code: ha.AnswerRefused, Why: refused.Why, Term: plan.Term, Primary: plan.Primary}
		}
		return errors.Join(err, p.writeJSON(answer))
	}
	if err != nil {
		return err
	}
	text := "done"
	switch {
	case answer.Code == ha.AnswerScheduled:
		text = fmt.Sprintf("scheduled for %s; to cancel it, run gausskit cancel", plan.Order.At.Local().Format(time.DateTime))
	case plan.Order.Kind == ha.OrderStop:
		text = stoppedText(answer)
	case plan.Order.Kind == ha.OrderStart && answer.Primary == "":
		text = "the standby cluster is running"
	case plan.Order.Kind == ha.OrderSwitchover, plan.Order.Kind == ha.OrderFailover, plan.Order.Kind == ha.OrderTakeOver, plan.Order.Kind == ha.OrderStart:
		text = fmt.Sprintf("%s is the primary, term %s", answer.Primary, answer.Term)
	case plan.Order.Kind == ha.OrderConfig && answer.Why != "":
		text = "stored; " + answer.Why
	case answer.End != 0:
		text = fmt.Sprintf("done; no server accepts writes now. On the other site: gausskit promote-cluster --source-stopped --up-to %s", answer.End)
	}
	_, err = fmt.Fprintln(p.out, p.paint(green, text))
	return err
}

var errNotConfirmed = errors.New("not confirmed, so nothing was changed")

// notConfirmed returns the error for an operation that the user did not confirm.
func notConfirmed(why string) error {
	return &codedError{exitRefused, fmt.Errorf("%w%s", errNotConfirmed, why)}
}

// confirm prompts the user, and returns an error unless the answer is yes.
func (p *program) confirm(question string) error {
	if !p.screen.in {
		return notConfirmed(": standard input is not a terminal; use --yes to accept the plan, or --dry-run to show it")
	}
	line, err := p.ask(question + " [y/N] ")
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if word := strings.ToLower(line); word != "y" && word != "yes" {
		return notConfirmed("")
	}
	return nil
}

// ask prompts for one line. It returns io.EOF if there is no input.
func (p *program) ask(question string) (string, error) {
	if _, err := fmt.Fprint(p.errOut, question); err != nil {
		return "", err
	}
	line, err := p.lines.ReadString('\n')
	if errors.Is(err, io.EOF) {
		fmt.Fprintln(p.errOut)
		if line != "" {
			err = nil
		}
	}
	return strings.TrimSpace(line), err
}

// memberOf returns the member named in args, or "".
func memberOf(args []string) (ha.MemberID, error) {
	if len(args) == 0 {
		return "", nil
	}
	id := ha.MemberID(args[0])
	if err := id.Validate(); err != nil {
		return "", usage(fmt.Errorf("member %w", err))
	}
	return id, nil
}

// count validates the number of arguments. The parameter "what" describes the expected arguments in
// the error.
func count(least, most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}
		return usage(fmt.Errorf("%s expects %s, but got %d arguments", cmd.CommandPath(), what, len(args)))
	}
}

// withReason prompts for a missing reason, if standard input is a terminal.
func (p *program) withReason(reason, question string) (string, error) {
	if reason != "" || !p.screen.in {
		return reason, nil
	}
	line, err := p.ask(question)
	if errors.Is(err, io.EOF) {
		err = notConfirmed("")
	}
	return line, err
}
