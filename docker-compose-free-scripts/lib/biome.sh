# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Biome, the linter and formatter of the dashboard's page. Sourced after common.sh.

biome_version=2.4.10
biome_package=https://conda.anaconda.org/conda-forge/linux-64/biome-$biome_version-hb17b654_0.conda
biome_sha256=0458ee4dd1ba5b25fba05b00f41222fd4537f24c09bacba898c0cfabc0a5fe92
biome=$root/.build/biome/$biome_version/bin/biome

can_make_biome() { [ "$(dpkg --print-architecture)" = amd64 ]; }

# make_biome: unpacks conda-forge's build as $biome, unless that is there.
make_biome() {
    [ ! -x "$biome" ] || return 0
    say "fetching Biome $biome_version (15 MiB)"
    tree=$root/.build/biome/new
    remove_tree "$root/.build/biome"
    mkdir -p "$tree"
    curl --fail --silent --show-error --location --retry 3 --connect-timeout 20 \
        --output "$tree/package" "$biome_package" || fail "cannot download $biome_package"
    echo "$biome_sha256  $tree/package" | sha256sum --check --status ||
        fail "$biome_package does not have the SHA-256 checksum $biome_sha256"
    unzip -p "$tree/package" 'pkg-*' | tar --extract --zstd --directory "$tree" bin/biome
    rm "$tree/package"
    mv "$tree" "${biome%/bin/biome}"
}
