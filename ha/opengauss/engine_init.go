// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/growth"
	"github.com/gausskit/gausskit/internal/format/quote"
)

const (
	// initQuiet is how long gs_initdb may go without writing to the data directory before it is
	// considered hung.
	initQuiet = 10 * time.Minute
	// passName is the file with the initial user's password, if Config has none.
	passName = "pass"
)

// Init runs gs_initdb as the server's user. The initial database user is an administrator with the
// same name as that operating system user, and gs_ctl logs in with this name. The initial user's
// password is Config.Password, or else a random one that is saved in RunDir/pass. Init also creates
// Config.User with the same password and with system administrator rights, which openGauss's views
// require. An interrupted initialization is started over.
func (e *Engine) Init(ctx context.Context) error {
	return e.do(ctx, "init", func(ctx context.Context) error { return e.dir.Incomplete().Protect(ctx, e.initializer.init) })
}

func (iz *initializer) init(ctx context.Context, mounts *engine.MountWatch) error {
	state, err := iz.dir.State()
	if err != nil {
		return err
	}
	if state != ha.DataNone {
		return fmt.Errorf("%w (%v)", ha.ErrDataExists, state)
	}
	if err := iz.restore.Prepare(ctx); err != nil {
		return err
	}
	if err := mounts.Check(); err != nil {
		return err
	}
	if err := iz.discardInterruptedInit(ctx); err != nil {
		return err
	}
	if err := engine.ClearMount(iz.cfg.DataDir); err != nil {
		return err
	}
	if err := iz.dir.MakeDir(iz.cfg.DataDir); err != nil {
		return err
	}
	if err := iz.dir.MakePrivate(); err != nil {
		return err
	}
	if err := iz.dir.MarkIncomplete(gsdata.InitMark); err != nil {
		return err
	}
	if err := iz.dir.AboutToServe(); err != nil {
		return err
	}
	if err := iz.dir.Mark(gsdata.LoopbackMarker, loopback); err != nil {
		return err
	}
	if err := iz.conf.RecordParameters(nil); err != nil {
		return err
	}
	iz.log.Info("initializing a new database", zap.String("data", iz.cfg.DataDir)) // it can take minutes, with no other log output
	if err := iz.fill(ctx); err != nil {
		if mounts.Check() != nil {
			return err // the path leads to other data now
		}
		if cerr := iz.dir.Empty(); cerr != nil {
			return fmt.Errorf("%w (cleanup also failed: %w)", err, cerr)
		}
		return errors.Join(err, iz.dir.MarkComplete())
	}
	if err := iz.control.markUnserved(ctx); err != nil {
		return err
	}
	iz.log.Info("initialized a new database", zap.String("data", iz.cfg.DataDir))
	if err := iz.dir.Unmark(gsdata.BuiltMarker); err != nil {
		return err
	}
	return iz.dir.MarkComplete()
}

// fill creates the database in the empty data directory.
func (iz *initializer) fill(ctx context.Context) error {
	if iz.restore.Wanted() {
		if err := iz.programs.checkRestore(ctx); err != nil {
			return err
		}
		if err := datacheck.Mark(iz.cfg.RunDir, iz.dir.Owner, datacheck.Restore); err != nil {
			return err
		}
		return iz.restore.Do(ctx, iz.recoverBackup)
	}
	password := iz.cfg.password()
	if password == "" {
		// gs_initdb requires a password with three kinds of characters.
		password = Secret("Gk_" + rand.Text())
		if err := iz.dir.Write(iz.dir.RunPath(passName), []byte(string(password)+"\n")); err != nil {
			return err
		}
	}
	// gs_initdb may take minutes on a busy machine, but it writes continuously.
	made, stop := growth.Watch(ctx, iz.cfg.DataDir, initQuiet, nil)
	err := iz.tool.Init(made, InitOptions{
		Node:     nodeName,
		User:     iz.dir.UserName,
		Password: password,
		DCF:      iz.cfg.DCF,
		Options:  withEncoding(iz.cfg.InitOptions),
		owner:    iz.dir.Owner,
		runDir:   iz.cfg.RunDir,
	})
	if err == nil && iz.user() != iz.dir.UserName {
		err = iz.createUser(made)
	}
	if err == nil && iz.cfg.Setup != nil {
		if err = iz.setUp(made); err != nil {
			err = fmt.Errorf("Config.Setup: %w", err)
		}
	}
	stop()
	if err != nil {
		return err
	}
	if _, err = iz.managed.configure(ctx, duty{sync: guardNames}); err != nil || iz.cfg.AfterSetup == nil {
		return err
	}
	return iz.runAfterSetup(ctx)
}

// createUser creates Config.User in a database that has never been started. Like gs_initdb, it uses
// "gaussdb --single". In that mode the server reads statements from its input, opens no port and
// needs no DCF majority. That command succeeds even if a statement fails, so createUser checks that
// the user exists.
func (iz *initializer) createUser(ctx context.Context) error {
	name := iz.user()
	cmd := iz.programs.current().cmd(Program{Name: gsproc.Program, Args: []string{"--single", "-D", iz.cfg.DataDir, "-c", "enable_dcf=off", "postgres"}})
	cmd.Stdin = fmt.Appendf(nil, "CREATE USER %s SYSADMIN PASSWORD %s;\nSELECT rolname FROM pg_authid WHERE rolname = '%[1]s';\n",
		name, quote.Literal(string(iz.cfg.password())))
	out, err := cmd.Run(ctx)
	if err == nil && strings.Contains(string(out.Stdout), `= "`+name+`"`) {
		return nil
	}
	if err == nil {
		err = errors.New("the user still does not exist after the command to create it")
	}
	// The server may echo the statement, including the password.
	why := strings.ReplaceAll(whyFailed(string(out.Stderr)+string(out.Stdout)), string(iz.cfg.password()), "***")
	return fmt.Errorf("opengauss: cannot create user %s: %w: %s", name, err, why)
}

// setUp runs the scripts of Config.Setup in the same way as createUser.
func (iz *initializer) setUp(ctx context.Context) error {
	scripts, err := iz.cfg.Setup(ctx)
	if err != nil {
		return err
	}
	options := []string{"--single", "-D", iz.cfg.DataDir, "-c", "enable_dcf=off"}
	for name, value := range iz.managed.parameters() { // they are not in the configuration file yet
		if strings.HasPrefix(strings.ToLower(name), "password_") {
			options = append(options, "-c", name+"="+value)
		}
	}
	for _, s := range scripts {
		database := cmp.Or(s.Database, "postgres")
		cmd := iz.programs.current().cmd(Program{Name: gsproc.Program, Args: append(options, database)})
		for _, text := range s.Statements {
			if strings.ContainsAny(string(text), "\r\n\x00") { // each line is one statement
				return errors.New("a statement contains a newline or NUL byte")
			}
			cmd.Stdin = append(cmd.Stdin, text+";\n"...)
		}
		out, err := cmd.Run(ctx)
		said := string(out.Stderr) + string(out.Stdout)
		if err == nil && strings.Contains(said, "] ERROR:") {
			err = errors.New("a statement failed")
		}
		if err != nil {
			return fmt.Errorf("database %s: %w: %s", database, err, withoutPasswords(whyFailed(said)))
		}
	}
	return nil
}

var passwordText = regexp.MustCompile(`(?i)(password|identified\s+by)(\s+)'(?:[^']|'')*'?`) // read-only

// withoutPasswords masks the passwords in statements that a server echoes.
func withoutPasswords(text string) string { return passwordText.ReplaceAllString(text, "$1$2'***'") }

// nodeName is the pgxc_node_name of a new database, and so of all its copies. The name is part of
// each tablespace's directory name, and gs_ctl build does not rename these directories within a
// cluster. If members have different node names, a rewind or copy leaves the tablespaces empty.
const nodeName = "gausskit"

// withEncoding adds UTF8 to the options of gs_initdb, unless they name an encoding or a locale that
// implies one. With the locale C the default would be SQL_ASCII.
func withEncoding(options []string) []string {
	for i, option := range options {
		name, value, joined := strings.Cut(option, "=")
		if !joined && i+1 < len(options) {
			value = options[i+1]
		}
		setsLocale := name == "--locale" || name == "--lc-ctype"
		if strings.HasPrefix(name, "-E") || name == "--encoding" || (setsLocale && value != "C" && value != "POSIX") {
			return options
		}
	}
	return slices.Concat([]string{"--encoding=UTF8"}, options)
}
