# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Biome, the linter and formatter of the dashboard's page. Sourced after common.sh and cache.sh.

biome_version=2.4.10
biome=$cache/biome/$biome_version/bin/biome

# make_biome: installs conda-forge's build as $biome, unless that is there.
make_biome() {
    [ ! -x "$biome" ] || return 0
    say "fetching Biome $biome_version (15 MiB)"
    conda_program "biome=$biome_version=hb17b654_0" "${biome%/biome}"
}
