// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command gausskit-operator runs PostgreSQL and openGauss clusters on Kubernetes. See
// docs/deploy/kubernetes.md.
package main

import (
	"flag"
	"log/slog"
	"os"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager/signals"

	"github.com/gausskit/gausskit/operator/internal/controller"
)

func main() {
	var cfg controller.Config
	var level slog.Level
	flag.StringVar(&cfg.Image, "image", "", "the operator's own image, from which the members' Pods copy gausskit")
	flag.StringVar(&cfg.Namespace, "namespace", "", "the only namespace to manage; default all")
	flag.StringVar(&cfg.Health, "health", ":8081", "the address for health checks, or 0")
	flag.StringVar(&cfg.Metrics, "metrics", ":8080", "the address for the operator's metrics, or 0")
	flag.Func("image-pull-secret", "the `name` of a Secret with which the members' Pods pull that image; may be repeated", func(name string) error {
		cfg.PullSecrets = append(cfg.PullSecrets, name)
		return nil
	})
	flag.TextVar(&level, "log-level", slog.LevelInfo, "debug, info, warn or error")
	flag.Parse()
	logger := logr.FromSlogHandler(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
	log.SetLogger(logger)
	klog.SetLogger(logger)

	server, err := config.GetConfig()
	if err == nil {
		err = controller.Run(signals.SetupSignalHandler(), server, cfg)
	}
	if err != nil {
		logger.Error(err, "the operator has stopped")
		os.Exit(1)
	}
}
