# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Unpacks Debian's packages into a directory, and leaves those of the host as they are. Sourced
# after common.sh.

# newer_apt ARGUMENTS…: apt-get with the lists of start_apt.
newer_apt() {
    apt-get --quiet=2 --option Dir::Etc::SourceList="$new/apt/sources.list" \
        --option Dir::Etc::SourceParts="$new/apt/parts" --option Dir::Cache="$new/apt" \
        --option Dir::State::Lists="$new/apt/lists" --option Dir::State::Status=/dev/null \
        --option APT::Architecture="$apt_architecture" \
        --option APT::Architectures="$apt_architecture" --option APT::Sandbox::User=root "$@"
}

# start_apt SUITE[:ARCHITECTURE] DIRECTORY: empties the directory, and sets $new to it.
start_apt() {
    new=$2
    case $1 in
    *:*) apt_architecture=${1#*:} ;;
    *) apt_architecture=$(dpkg --print-architecture) ;;
    esac
    remove_tree "$new"
    mkdir -p "$new/apt/lists/partial" "$new/apt/archives/partial" "$new/apt/parts"
    echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]' \
        "http://deb.debian.org/debian ${1%:*} main" >"$new/apt/sources.list"
    newer_apt update
}

extract_downloads() {
    for package in "$new"/apt/archives/*.deb; do dpkg-deb --extract "$package" "$new"; done
    remove_tree "$new/apt"
}

# unpack_debian SUITE[:ARCHITECTURE] DIRECTORY PACKAGE…: without their dependencies.
unpack_debian() {
    start_apt "$1" "$2"
    shift 2
    (cd "$new/apt/archives" && newer_apt download "$@")
    extract_downloads
}

# download_with_dependencies PACKAGE…: between start_apt and extract_downloads.
download_with_dependencies() {
    newer_apt install --yes --download-only --no-install-recommends \
        --option Debug::NoLocking=true --option Dir::State::extended_states="$new/apt/states" "$@"
}
