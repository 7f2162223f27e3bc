# Build and test targets. "make help" lists them, and docs/internals/testing.md explains the levels.

GO ?= go
LONGTESTS := $(GO) run ./internal/testinfra/cmd/longtests

# The compiler and the linker are faster with fewer garbage collections. These targets use no build
# flags, so they share the build cache with a plain "go test".
compile demo dashboard test long shard: export GOGC ?= 400

.DEFAULT_GOAL := help
.PHONY: compile help demo dashboard test long shard ci check search opengauss kubernetes lint compat api generate packages release

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## /{printf "  %-10s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

compile:
	@echo "Compiling gausskit. The first time, that takes about 2 minutes on two cores."
	$(GO) build -o bin/ ./cmd/gausskit

demo: compile ## build bin/gausskit, and show a failover of three members; unpacks PostgreSQL into a cache if it is missing
	@tools/with-postgres bin/gausskit demo --failover

dashboard: compile ## run the cluster of "make demo" and its dashboard until Ctrl-C
	@tools/with-postgres bin/gausskit demo

# Go links one program for each package with tests, and most private packages are small. So by default these run only
# for the public packages, the command, and the private packages that decide about data or power. CI runs them for all.
PACKAGES ?= $(or $(shell $(GO) list ./... | grep -v /internal/),./...) ./internal/data/gate ./internal/data/custody ./internal/pair

# Many short tests wait for a server, so one more package runs than there are processors. "make lint" runs vet.
test: ## run the short tests of the public packages, some on real PostgreSQL; PACKAGES=./... adds the private ones
	@tools/with-postgres $(GO) test -vet=off -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) $(PACKAGES)

long: ## run the long and short tests that match RUN, such as RUN='^ha/postgres '; FLAGS=-h lists more options
	@tools/with-postgres $(LONGTESTS) -run '$(value RUN)' $(FLAGS)

shard: ## run the 15 minutes of long tests that have waited longest, and show when each shard last passed; SHARD=list only shows that
	@tools/with-postgres $(LONGTESTS) -shard $(or $(SHARD),next) -skip '^operator/test |^operator/internal/kubelab TestCluster$$'

ci: ## run the stages of CI, or only STAGES
	@tools/with-postgres .ci/stages $(STAGES)

check: ## certify the last commit for a release with fixed seeds: CI, all long tests and all releases, or only STEPS; resumes after an interruption
	@tools/with-postgres .ci/check $(STEPS)

search: ## look for new faults with new seeds and the fuzz targets, or only STEPS (seeds tests fuzz)
	@tools/with-postgres .ci/search $(STEPS)

opengauss: ## run the tour on the real openGauss in GAUSSHOME, or only PARTS (lint streaming drill backup dcf storage sites regression); needs root; resumes after an interruption
	@.ci/opengauss $(PARTS)

kubernetes: ## run the operator's tests on Kubernetes nodes with both engines, or only PARTS (postgresql upgrade opengauss); needs root; resumes after an interruption
	@tools/with-postgres .ci/operator $(PARTS)

lint: ## run gofmt, vet, staticcheck, tidy and the rules in internal/testinfra/layout
	@.ci/lint

compat: ## compare exported names, commands, flags, JSON names, configuration keys, routes and metrics with each release
	@.ci/compat

api: ## update .ci/api.txt, the list of exported names that "make compat" checks
	$(GO) run ./internal/testinfra/cmd/surface -go . >.ci/api.txt

generate: ## update the operator's custom resource definition, deep-copy methods and install.yaml; needs helm
	@operator/generate

packages: ## build the Debian and RPM packages of the gausskit command in dist/, for VERSION and GOARCH
	@packaging/build $(VERSION)

release: ## build the next release in dist/release; requires that "make check", "make opengauss" and "make kubernetes" passed on this code
	@packaging/release
