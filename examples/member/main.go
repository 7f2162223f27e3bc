// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command member manages one PostgreSQL server of a cluster. It creates or copies the database,
// starts the server, takes part in elections, and serves health checks for a load balancer. Run one
// next to each server; docs/sdk/manager.md explains the code.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/postgres"
)

const cluster = "orders"

type options struct{ name, address, data, password, health string }

func main() {
	helper := guard.Helper() // must be called first; it does not return in the guard process
	var o options
	endpoints := flag.String("etcd", "http://127.0.0.1:2379", "addresses of etcd, separated by commas")
	flag.StringVar(&o.name, "name", "", "name of this member")
	flag.StringVar(&o.address, "address", "127.0.0.1:5432", "host:port at which other members reach this member's server")
	flag.StringVar(&o.data, "data", "", "data directory, an absolute path")
	flag.StringVar(&o.password, "password", "", "file that contains the replication password, which must be the same on all members")
	flag.StringVar(&o.health, "health", "127.0.0.1:8008", "host:port on which to serve health checks for a load balancer")
	flag.Parse()
	if flag.NArg() == 0 && (o.name == "" || o.data == "" || o.password == "") {
		fmt.Fprintln(os.Stderr, "member: want -name, -data and -password to run a member, or a command: status, switchover [MEMBER]")
		flag.Usage()
		os.Exit(2)
	}

	logger := zap.Must(zap.NewProduction())
	store, err := etcd.Dial(etcd.Config{Endpoints: strings.Split(*endpoints, ","), Prefix: "/gausskit", Logger: logger})
	if err == nil {
		if flag.NArg() > 0 {
			err = operate(store, flag.Arg(0), flag.Arg(1))
		} else {
			err = manage(o, helper, store, logger)
		}
		err = errors.Join(err, store.Close())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "member:", err)
		os.Exit(1)
	}
}

// manage runs the member until a signal ends it.
func manage(o options, helper guard.Command, store dcs.Store, logger *zap.Logger) error {
	host, port, err := net.SplitHostPort(o.address)
	if err != nil {
		return err
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return err
	}
	password, err := os.ReadFile(o.password)
	if err != nil {
		return err
	}
	engine, err := postgres.New(postgres.Config{
		Member: ha.MemberID(o.name), DataDir: o.data, Host: host, Port: number,
		Replication: postgres.Replication{Password: postgres.Secret(strings.TrimSpace(string(password)))},
		Access:      []string{"host all all samenet scram-sha-256"}, // access rules for clients, in pg_hba.conf syntax
		Logger:      logger,
	})
	if err != nil {
		return err
	}
	defer engine.Close()
	dog, err := guard.New(guard.Config{Helper: helper, DataDir: o.data})
	if err != nil {
		return err
	}
	defer dog.Close()
	checks, err := net.Listen("tcp", o.health)
	if err != nil {
		return err
	}
	defer checks.Close()

	node, err := ha.Start(context.Background(), ha.Config{
		Cluster: cluster, Name: ha.MemberID(o.name), Address: o.address,
		Engine: engine, Store: store, Watchdog: dog, Logger: logger,
		Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}, // used only when the cluster is created
	})
	if err != nil {
		return err // lists every problem in the configuration
	}
	api, err := httpapi.New(httpapi.Config{Node: node, Logger: logger}) // set Clients to allow API access
	if err != nil {
		return errors.Join(err, node.Close(context.Background()))
	}
	defer api.Close()
	serving, stop := context.WithCancel(context.Background())
	defer stop()
	go api.Serve(serving, checks, nil) // health checks need no login

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGUSR1)
	ctx, end := context.WithCancelCause(context.Background())
	if <-signals == syscall.SIGUSR1 {
		end(ha.ErrLeave) // keep the server running; the next start of this program adopts it
	}
	end(nil) // otherwise another member becomes primary, and the server stops
	return node.Wait(ctx)
}

// operate runs an operator's command: status, or switchover with an optional target.
func operate(store dcs.Store, order, target string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	admin := ha.NewAdmin(store, cluster, os.Getenv("USER"))
	switch order {
	case "status":
		status, err := admin.Status(ctx)
		if err != nil {
			return err
		}
		for _, m := range status.Members {
			fmt.Printf("%s  %-8s %-10s %s behind\n", m.Name, m.Role, m.Status.State, m.Lag)
		}
		for _, alarm := range status.Alarms() {
			fmt.Println("!", alarm)
		}
		return nil
	case "switchover":
		answer, err := admin.Switchover(ctx, ha.MemberID(target))
		if err != nil {
			return err // explains why the switchover was refused or failed
		}
		fmt.Println(answer.Primary, "is the primary")
		return nil
	}
	return fmt.Errorf("unknown command %q: want status or switchover", order)
}
