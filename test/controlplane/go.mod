module example.com/controlplane

go 1.27.0

replace github.com/gausskit/gausskit => ../..

require github.com/gausskit/gausskit v0.0.0-00010101000000-000000000000

require (
	go.uber.org/multierr v1.11.0 // indirect
	go.uber.org/zap v1.28.0 // indirect
)
