# Shared by `mutate`: the mutants, and the packages in which they are built. Expects $root, $scratch
# and $log, and of the mutant at hand $target and $test.

# The stanzas of all mutants, each as one line of fields that a unit separator divides.
mutants() {
    awk -v RS= -v FS='\n' '
        /^mutant: / {
            split("", field)
            for (i = 1; i <= NF; i++) {
                colon = index($i, ":")
                field[substr($i, 1, colon - 1)] = substr($i, colon + 2)
            }
            printf "%s\037%s\037%s\037%s\037%s\037%s\n", field["mutant"], field["breaks"],
                field["file"], field["test"], field["old"], field["new"]
        }' "$root"/Tests/Mutants/*.txt
}

# A copy for each test target, in which only that target and what it uses is built.
prepare() {
    copy=$scratch/$target
    export PODMESH_TEST_TARGET="$target"
    [ ! -e "$copy.ready" ] || return 0
    mkdir -p "$copy"
    remove_tree "$copy/Sources" "$copy/Tests"
    cp -R -p "$root/Package.swift" "$root/Sources" "$root/Tests" "$copy"
    (cd "$copy" && swift build --build-tests) >"$log" 2>&1 && (cd "$copy" && passes) ||
        fail "$copy does not build, or fails its tests unchanged: $log"
    touch "$copy.ready"
}
