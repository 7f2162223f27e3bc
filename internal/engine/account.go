// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Account is the operating system user that a server runs as.
type Account struct {
	Name  string
	home  string
	User  *command.User    // account that runs the programs; nil for the current user
	Owner atomicfile.Owner // owner of created files
	// Unlisted means that the user ID has no passwd entry; see [command.ProvideUser].
	Unlisted bool
}

// HomeOr returns the home directory, where backup tools look for their credentials, or dir if there is none.
func (a Account) HomeOr(dir string) string { return cmp.Or(a.home, dir) }

// FindAccount selects the operating system account that runs the server. The default is the current
// user or, when running as root, the first existing account in the "usual" list. The product
// argument is the server's name in error messages.
func FindAccount(wanted, product string, usual ...string) (Account, error) {
	if me := os.Getuid(); me != 0 {
		u, err := user.LookupId(strconv.Itoa(me))
		if _, unknown := errors.AsType[user.UnknownUserIdError](err); unknown || errors.Is(err, fs.ErrNotExist) {
			return Account{Name: cmp.Or(append([]string{wanted}, usual...)...), Owner: atomicfile.Owner{UID: me, GID: os.Getgid()}, Unlisted: true}, nil
		}
		if err != nil {
			return Account{}, err
		}
		if wanted != "" && wanted != u.Username {
			return Account{}, fmt.Errorf("%q: this process runs as %s, and only root can run the server as another user", wanted, u.Username)
		}
		return Account{Name: u.Username, home: u.HomeDir, Owner: atomicfile.Owner{UID: me, GID: os.Getgid()}}, nil
	}
	if wanted != "" {
		usual = []string{wanted}
	}
	var u *user.User
	var err error
	for _, name := range usual {
		if u, err = user.Lookup(name); err == nil {
			break
		}
	}
	if err != nil {
		return Account{}, err
	}
	as, err := runAs(u, product)
	if err != nil {
		return Account{}, err
	}
	return Account{Name: u.Username, home: u.HomeDir, User: as, Owner: atomicfile.Owner{UID: int(as.UID), GID: int(as.GID), Set: true}}, nil
}

func runAs(u *user.User, product string) (*command.User, error) {
	as, err := command.AsUser(u)
	if err == nil && as.UID == 0 {
		return nil, fmt.Errorf("%q is root: %s refuses to run as root", u.Username, product)
	}
	return as, err
}
