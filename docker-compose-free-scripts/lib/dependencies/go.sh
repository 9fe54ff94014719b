# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Go, for the benchmarks' client-go program and its formatter. Sourced after common.sh and cache.sh.

go_version=1.26.3
gofmt=$cache/gofmt/$go_version/gofmt

# make_gofmt: installs conda-forge's build as $gofmt, unless that is there.
make_gofmt() {
    [ ! -x "$gofmt" ] || return 0
    say "fetching gofmt $go_version (52 MiB)"
    conda_program "go=$go_version" "${gofmt%/*}" gofmt
}
