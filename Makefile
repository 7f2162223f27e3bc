# gausskit's targets. "make help" lists them.

GO       ?= go
FUZZTIME ?= 30s
SEEDS    ?= 200000
SEED     ?=
DURATION ?= 10m
MODE     ?= quorum lease
ENGINE   ?= postgres
STORE    ?= etcd
N        ?= 5

# Every module of the repository but tools, which only pins the linter and apidiff.
MODULES := $(shell find . -name go.mod -not -path './tools/*' -not -path '*/testdata/*' -exec dirname {} \; | sort)
STATICCHECK := $(GO) tool -modfile=$(CURDIR)/tools/go.mod staticcheck
# A program with the race detector sleeps for a second before it ends, and the tests end
# hundreds: managers, guards, helpers.
RACE := GORACE=atexit_sleep_ms=50 $(GO) run ./internal/testinfra/cmd/testall -race
ASAN := GAUSSKIT_STUB_CFLAGS="-fsanitize=address -fno-omit-frame-pointer" $(GO) test -asan -count=1 -timeout 10m

.DEFAULT_GOAL := help
.PHONY: help test check ci shortrace drill newest compat lint cross packages race mutants fuzz sim holes explore torture calm failbench bench clibbench cover asan

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## /{printf "  %-9s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

test: ## the fast and representative part, at most 6 minutes: all packages, a few real servers; what it leaves to "make check" is listed
	@$(GO) run ./internal/testinfra/cmd/testall -short -vet=off -shuffle=on -timeout 10m

# The tests mostly wait for servers, so the static checks run beside the second round.
ci: ## what .ci/run checks: test, then shortrace beside lint and compat
	@status=0; $(MAKE) test || status=1; \
		nice $(MAKE) --keep-going lint compat & $(MAKE) shortrace || status=1; \
		wait $$! || status=1; exit $$status

# Parsers, source checks, property tests and the simulator compute in one goroutine. The race
# detector slows them tenfold, so only "make check" applies it to them.
SERIAL_PACKAGES := gausskit|replconn|dcf|dms|dss/volume|respool|ha/opengauss/(conf|release)|ha/hatest|internal/(walfile|testinfra/(layout|mutation|cmd/.*))
SERIAL_TESTS := TestDecideKeepsItsRules|TestLossOneRule|TestLossTwoRules|TestQuorumOutlivesEveryAnswer|TestSyncIsAgrees

shortrace: ## the tests of "make test" that use goroutines, with the race detector
	@status=0; for m in $(MODULES); do (cd $$m && GORACE=atexit_sleep_ms=50 $(GO) test -race -short -vet=off -shuffle=on -timeout 15m \
		-skip '^($(SERIAL_TESTS))$$' $$($(GO) list ./... | grep -Ev '/gausskit/($(SERIAL_PACKAGES))$$')) || status=1; done; exit $$status

check: lint cross compat $(if $(PGBIN),newest) ## everything, more than an hour on two cores: lint, cross, compat, all tests of all modules with the race detector, including planted bugs, a short torture and a short drill
	@$(RACE) -shuffle=on -timeout 60m

newest: ## the tests that older servers skip, with PostgreSQL 18 or later in the directory PGBIN
	@"$(PGBIN)/postgres" --version | awk '{ print } $$3 + 0 >= 18 { ok = 1 } END { exit !ok }' || { echo "newest: PGBIN has no postgres of release 18 or later" >&2; exit 1; }
	PATH="$(PGBIN):$$PATH" $(GO) test -count=1 -v -run '^(TestSlotThatWasIdleForTooLong|TestFailoverSlotsSurviveThereAndBack|TestLogicalSlotsThatStayBehind)$$' ./ha/postgres

compat: ## compare exported names, commands, flags, JSON names, configuration keys, routes and metrics with each release; .ci/compat.txt lists the exceptions
	@.ci/compat

lint: ## gofmt, vet, staticcheck, tidy, the rules in layout_test.go
	@.ci/lint $(MODULES)

cross: ## build all modules without cgo, for this machine and for arm64
	@set -e; for m in $(MODULES); do (cd $$m && CGO_ENABLED=0 $(GO) build ./... && CGO_ENABLED=0 GOOS=linux GOARCH=arm64 $(GO) build ./...); done

packages: ## a Debian and an RPM package of the command gausskit in dist/, as VERSION, for GOARCH
	@packaging/build $(VERSION)

race: ## all tests again with the race detector, nothing taken from the cache
	@$(RACE) -count=1 -timeout 60m

fuzz: ## every fuzz target for FUZZTIME each (default 30s)
	@.ci/fuzz $(FUZZTIME) $(MODULES)

sim: ## SEEDS fault schedules (default 200000) in virtual time, in lease and in quorum mode; it begins at a new place each time, which the first line shows, SEED=n at n; THEME=10 is DCF, 11 shared storage, 12 standby clusters
	$(GO) run ./internal/testinfra/cmd/hasim -seeds $(SEEDS) -seed $(or $(SEED),$(shell od -An -N4 -tu4 /dev/urandom | tr -d ' '))$(if $(THEME), -theme $(THEME))

mutants: ## the simulation must catch every planted bug, and how soon it does ("make check" plants them all, too)
	$(GO) test -count=1 -timeout 20m -parallel 2 -v -run TestPlantedBugsAreCaught ./internal/testinfra/mutation

holes: ## the known holes of other managers, and which planted bugs, reasons and tests stand for each
	@$(GO) test -count=1 -run TestHolesAreAccountedFor -v ./internal/testinfra/mutation

explore: ## every deviation from how three members get over a fault, and every pair of them at the first events
	$(GO) run ./internal/testinfra/cmd/haexplore

torture: ## faults on three real PostgreSQL servers (ENGINE=opengauss: gaussdb, simulated without GAUSSHOME) for DURATION (default 10m) in each MODE (default quorum lease); STORE=embedded also hits the store's nodes; SEED=n draws the same faults again
	@set -ex; for mode in $(MODE); do $(GO) run -C internal/testinfra/etcdtest ./torture -engine $(ENGINE) -store $(STORE) -mode $$mode -duration $(DURATION)$(if $(SEED), -seed $(SEED)); done

drill: ## operator mistakes and machine faults against the command, on real servers of ENGINE, for DURATION in each MODE; SEED=n draws the same scenarios; needs root
	@set -ex; for mode in $(MODE); do $(GO) test -count=1 -v -timeout 0 ./internal/testinfra/drill -engine $(ENGINE) -mode $$mode -duration $(DURATION)$(if $(SEED), -seed $(SEED)); done

calm: ## pauses of 1.5 s of everything and a fifth of all packets lost, for DURATION in each MODE: three real servers of ENGINE, balanced profile, and nobody may be elected
	@set -ex; for mode in $(MODE); do $(GO) run -C internal/testinfra/etcdtest ./torture -engine $(ENGINE) -calm -mode $$mode -duration $(DURATION)$(if $(SEED), -seed $(SEED)); done

failbench: ## how long writes of ENGINE's servers stand still after each of N faults (default 5) of a kind, in lease and in quorum mode
	$(GO) run -C examples ./failbench -engine $(ENGINE) -n $(N)

asan: ## the tests that call C with the address sanitizer, the stand-ins of the libraries with it, too
	$(ASAN) ./internal/clib/... ./dss/dssapi ./dms/dmsapi ./dcf/dcflog
	cd internal/testinfra/etcdtest && $(ASAN) ./cmhosts

clibbench: ## calls of DSS and writes of DCF from Go beside the same from C, as a table; BENCHTIME=2000x is quick
	@$(GO) run ./internal/testinfra/cmd/clibbench$(if $(BENCHTIME), -benchtime $(BENCHTIME))

bench: ## all benchmarks of all modules, with allocations
	@set -e; for m in $(MODULES); do (cd $$m && $(GO) test -run '^$$' -bench . -benchmem ./...); done

cover: ## share of the statements that tests reach, per module; details in cover.out
	@set -e; for m in $(MODULES); do (cd $$m && $(GO) test -coverpkg=./... -coverprofile=cover.out ./... && \
		$(GO) tool cover -func=cover.out | tail -1); done
