// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
)

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestLoginIsReadFromAnOptionFile(t *testing.T) {
	t.Setenv("MYSQL_PWD", "from the environment")
	for text, want := range map[string]string{
		"[client]\nuser=u\npassword=p":                                                    "p",
		"\ufeff[ Client ] # note\r\n\tuser = u\r\npassword = p \r\n":                      "p",
		"\xff\xfe[\x00m\x00y\x00s\x00q\x00l\x00]\x00\n\x00u\x00s\x00e\x00r\x00=\x00u\x00": "from the environment",
		"[client]\nuser=u\npassword":                                                      "from the environment",
		"[client]\nuser=u\npassword=p#q":                                                  "p",
		"[client]\nuser=u\npassword = \"p # =q\" # note":                                  "p # =q",
		"[client]\nuser='u'\npassword='it\\'s\\s\\\\\\x'":                                 `it's \\x`,
		"[client]\nuser=u\npassword=p'q":                                                  "p'q",
		"[client]\nuser=u\npassword=pä；“":                                                 "pä；“",
		"[client]\nuser=x\npassword=p\n[gausskit]\nloose_user=u":                          "p",
		"[client]\nuser=u\npassword=p\n[mysqld]\nuser=mysql\n;x\n?":                       "p",
	} {
		l, err := New(Config{OptionFiles: []string{writeFile(t, filepath.Join(t.TempDir(), "my.cnf"), text)}}).login()
		if err != nil || l.user != "u" || l.password != want {
			t.Errorf("%q: user %q, password %q, %v; want l.user = \"u\", l.password = %v and no error", text, l.user, l.password, err, want)
		}
	}
}

func TestOptionFileErrorsNameTheLineAndHideThePassword(t *testing.T) {
	for text, want := range map[string]string{
		"password=hunter2":                   "line 1: an option appears before the first group header",
		"[client\npassword=hunter2":          "line 1: invalid group header",
		"[client]\n\npassword: hunter2":      "line 3: expected name = value",
		"[client]\npassword＝hunter2":         "line 2: expected name = value",
		"[client]\npassword=“hunter2”":       "line 2: the value of password has typographic quotes",
		"[client]\npassword=hunter2\xe4":     "line 2: the value of password is not UTF-8",
		"!import x":                          "line 1: unknown directive",
		"!include my.cnf":                    "nested more than 10 deep",
		"[client]\nssl-mode=verify":          "is not one of",
		"[client]\nssl-ca=missing.pem":       "ssl-ca: open missing.pem",
		strings.Repeat("#", maxOptionFile+1): "larger than 1 MiB",
	} {
		_, err := New(Config{OptionFiles: []string{writeFile(t, filepath.Join(t.TempDir(), "my.cnf"), text)}}).login()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.40q: %v, want %q", text, err, want)
		}
	}
}

func TestOptionFileIncludesAndPrecedence(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	path := writeFile(t, filepath.Join(home, ".my.cnf"), "[client]\nuser=first\n!includedir conf.d\n!include missing.cnf\nssl-mode=required\n")
	writeFile(t, filepath.Join(home, "conf.d", "a.cnf"), "[client]\nuser=included\npassword=p\n[mysqld]")
	writeFile(t, filepath.Join(home, "conf.d", "b.cnf.bak"), "[client]\nuser=backup")
	if l, err := New(Config{}).login(); err != nil || l.user != "included" || !l.tlsRequired {
		t.Errorf("user %q, TLS required %v, %v", l.user, l.tlsRequired, err)
	}
	if l, err := New(Config{Credentials: topology.Credentials{User: "given"}}).login(); err != nil || l.user != "given" || l.password != "p" {
		t.Errorf("user %q, password %q, %v; want l.user = \"given\", l.password = \"p\" and no error", l.user, l.password, err)
	}
	if err := os.Chmod(path, 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := New(Config{}).login(); err == nil || !strings.Contains(err.Error(), "writable by all users") {
		t.Errorf("a file that all users can change: %v", err)
	}
}

func FuzzOptionFile(f *testing.F) {
	f.Add("[client]\nuser = 'a' # b\n!include c\n", `p"#\ `)
	f.Fuzz(func(t *testing.T, text, password string) {
		noInclude := func(_, _ string) error { return nil }
		o := options{}
		if o.parse(text, noInclude) != nil {
			return
		}
		password = strings.ToValidUTF8(password, "")
		escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(password)
		if err := o.parse(text+"\n[client]\npassword = \""+escaped+"\" # note", noInclude); err != nil || o["password"] != password {
			t.Fatalf("%q is read as %q, %v", password, o["password"], err)
		}
	})
}
