# shellcheck shell=bash disable=SC2154 # test.sh sets $lock.
# Sourced by test.sh: records each passed stage with the tree that it ran on.

# One line for each pass: the stage, the hash of its inputs, and for people the commit and the time.
# Outside of `target`, so that it survives `cargo clean` and is in no cache of builds.
PASSED=$ROOT/.passed-stages

# Prints the mode, hash and path of each file that Git does not ignore, committed or not.
list_tree() (
  folder=$(mktemp -d) || exit
  trap 'rm -rf "$folder"' EXIT
  # With another index and --info-only, Git writes nothing to the repository.
  git ls-files -z --cached --others --exclude-standard |
    GIT_INDEX_FILE=$folder/index git update-index --add --remove --info-only -z --stdin &&
    GIT_INDEX_FILE=$folder/index git -c core.quotePath=false ls-files --stage
)

# Prints the variables that select tests or binaries, so that a partial run never counts as a whole.
list_settings() {
  local name
  for name in $(compgen -e | LC_ALL=C sort); do
    [ -n "${!name}" ] || continue
    case $name in
      OPSDECK*_BIN) echo "$name=$(git hash-object "${!name}")" ;;
      ARGS | OPSDECK_* | PROPTEST_* | PYTEST_*) echo "$name=${!name}" ;;
    esac
  done
}

# inputs_of STAGE TREE: prints the hash of the settings, the code, and the docs that the stage reads.
inputs_of() {
  awk -F '\t' -v docs="$DOCS" -v read="$(docs_of "$1")" '
    function is_below(paths, list, i) {
      for (i = split(paths, list, " "); i > 0; i--) if (index($2, list[i]) == 1) return 1
    }
    !is_below(docs) || is_below(read)' <<<"$settings"$'\n'"$2" | git hash-object --stdin
}

# has_passed STAGE TREE
has_passed() { grep -qs "^$1 $(inputs_of "$1" "$2") " "$PASSED"; }

# Prints the tree without the files that were written during the run, because an edit can have been
# undone, as by `git stash pop`.
list_unwritten() {
  list_tree | while IFS=$'\t' read -r entry path; do
    [ "$path" -nt "$lock" ] || printf '%s\t%s\n' "$entry" "$path"
  done
}

# Records nothing after an edit during the run: the stage may have seen parts of both trees.
record_pass() {
  local inputs tree
  tree=$(list_unwritten)
  # A build reads no docs. No later stage could count, so the run stops.
  [ "$(inputs_of build "$tree")" = "$(inputs_of build "$start_tree")" ] ||
    die "the code has changed during the stage $1: see git status, and start again"
  inputs=$(inputs_of "$1" "$tree")
  if is_build "$1" || [ "$inputs" != "$(inputs_of "$1" "$start_tree")" ]; then return; fi
  echo "$1 $inputs $(git rev-parse --short HEAD) $(date -u +%FT%TZ)" >>"$PASSED"
}

git ls-files --error-unmatch scripts/test.sh >/dev/null || die "passed stages can only be recorded in a Git clone"
# Read once, because the stage `embed` sets some of the variables.
settings=$(list_settings)
start_tree=$(list_tree)
