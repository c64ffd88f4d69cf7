#!/bin/bash
# Backups of a web site's folders and its MariaDB or MySQL. This script needs no
# Drover: only GNU tar, zstd, mariadb-backup or mysql and, for encryption, age.
#
#   backup.sh full                 everything
#   backup.sh differential         the changes since the newest good full backup
#   backup.sh incremental          the changes since the newest good backup
#   backup.sh list                 all backups, with their hashes checked
#   backup.sh restore FOLDER [ID]  the newest backup, or ID, into a new FOLDER
#
# It also lists and restores the backups that Drover has made. If a part of the
# site is missing, it backs up the rest, marks that as incomplete, and exits with 1.
set -euo pipefail
shopt -s nullglob inherit_errexit
export LC_ALL=C
umask 077
# mariadb-backup keeps every table open. Only root may raise the hard limit.
ulimit -n 262144 2>/dev/null || ulimit -Sn hard

# Settings. REPOSITORY and IDENTITY in the environment replace the first two.
#SETTINGS
repository=$(realpath -m -- "${REPOSITORY:-$repository}")
identity=${IDENTITY:-$identity}
[ -z "$identity" ] || identity=$(realpath -sm -- "$identity")

tar=(tar --file=- --numeric-owner --xattrs --xattrs-include='*')

say() { printf '%s\n' "$*" >&2; }
fail() { say "backup.sh: $*"; exit 1; }

# ---- The repository: a folder for each backup. backup.json is written last.

backups() { # the IDs of the finished ones, newest first
  local entry
  for entry in "$repository"/*/backup.json; do
    basename "$(dirname "$entry")"
  done | sort -r
}

field() { # field ID NAME
  sed -n "s/^  \"$2\": \"\?\([^\",]*\).*/\1/p" "$repository/$1/backup.json"
}

chain() { # chain ID: its bases and itself, oldest first, if all are whole
  local parent
  [ -f "$repository/$1/backup.json" ] || fail "there is no backup $1"
  [[ $(field "$1" version) = [12] ]] || fail "$1/backup.json: expected version 1 or 2"
  (cd "$repository/$1" && sha256sum --check --strict --quiet SHA256SUMS >&2) ||
    fail "$1 is damaged"
  if [ "$(field "$1" kind)" != full ]; then
    parent=$(field "$1" parent)
    [[ $parent && $parent < $1 ]] || fail "$1/backup.json: expected a parent"
    chain "$parent"
  fi
  echo "$1"
}

pack() { # pack FILE: standard input into FILE.zst or FILE.zst.age
  if [ ${#recipients[@]} = 0 ]; then
    zstd -q >"$1.zst"
  else
    zstd -q | age "${recipients[@]/#/--recipient=}" >"$1.zst.age"
  fi
}

unpack() { # unpack FILE
  if [ -f "$1.zst.age" ]; then
    age --decrypt --identity "$identity" "$1.zst.age" | zstd -dq
  else
    zstd -dq <"$1.zst"
  fi
}

has() { [ -f "$1.zst" ] || [ -f "$1.zst.age" ]; }

incomplete() { [ "$(field "$1" partial)" = true ]; }

explain_full_server() { # standard input has the errors of a database client
  ! grep -q 'ERROR 1040\|Too many connections' ||
    say "The database has no free connection: raise max_connections, or use drover backup run, which can use the admin port."
}

mariadb_backup() { # its exit status alone does not prove success
  if ! mariadb-backup "$@" 2>"$work/log" || ! grep -q 'completed OK!' "$work/log"; then
    grep -i -m 5 'error\|fail' "$work/log" >&2 || tail -n 3 "$work/log" >&2
    ! grep -q 'error number 24' "$work/log" ||
      say "It opens every table at once: raise ulimit -Hn, which is $(ulimit -Hn)."
    explain_full_server <"$work/log"
    fail "mariadb-backup has failed"
  fi
  rm "$work/log"
}

unescape() { # lines with backslash escapes, into names that end with NUL
  local line
  while IFS= read -r line; do printf '%b\0' "$line"; done
}

# ---- What a backup lacks

lack() { # lack SENTENCE: the backup goes on, and is marked as incomplete
  say "Incomplete: $*"
  printf '%s\n' "$*" >>"$work/lacks"
}

survey() { # notes folders, mounts, links and the number of files, as tar will see them
  local option anchored='' slashes prune=() folder count
  for option in "${exclude[@]}"; do
    case $option/$anchored in
      --anchored/*) anchored=yes ;;
      --no-anchored/*) anchored='' ;;
      --exclude=*/yes) # in find, a * matches slashes too: rule out deeper paths
        slashes=//${option//[^\/]/}
        prune+=(-path "/${option#*=}" ! -path "${slashes//\//\/*}" -prune -o) ;;
      --exclude=*) prune+=(-name "${option#*=}" -prune -o) ;;
    esac
  done
  for folder in "${folders[@]}"; do
    # Folders vanish on a live site, and tar reports what can't be read.
    find "$folder" -ignore_readdir_race "${prune[@]}" -type d -printf 'd%i %p\0' \
      -o -type l -printf 'l%p\0' -o -type f -printf 'f\0' >"$work/found" 2>/dev/null ||
      [ -s "$work/found" ] || fail "find can't list $folder"
    sed -zn 's/^d//p' "$work/found" >>"$work/folders"
    sed -zn 's/^l//p' "$work/found" >>"$work/all-links"
    count=$(grep -zc '^[fl]' "$work/found") || true
    printf '%s %s\0' "$count" "$folder" >>"$work/counts"
  done
  { cut -z -d' ' -f2- "$work/folders" | sort -zu; findmnt -rno TARGET | sort -u | unescape; } |
    sort -z | uniq -zd >"$work/mounts"
  rm "$work/found"
}

name_links() { # tar stores a link, and not what it leads to
  local links targets i folder
  mapfile -d '' links <"$work/all-links"
  mapfile -d '' targets < <(xargs -0r realpath -zm -- <"$work/all-links")
  for i in "${!targets[@]}"; do
    for folder in "${folders[@]}"; do
      [[ ${targets[i]}/ != "$folder"/* ]] || continue 2
    done
    [ ! -e "${targets[i]}" ] || printf '%q -> %q\n' "${links[i]}" "${targets[i]}"
  done | sort >"$work/links"
  rm "$work/all-links"
  [ -s "$work/links" ] || return 0
  [ -z "$base" ] || ! cmp -s "$work/links" "$repository/$base/links" || return 0
  say "These links leave the folders, so their targets are not backed up:"
  sed 's/^/  /; 20q' "$work/links" >&2
  [ -z "$(sed -n 21p "$work/links")" ] || say "  The backup's file \"links\" has all of them."
}

last_complete() { # the newest complete backup of the same folders
  local id
  for id in $(backups); do
    if ! incomplete "$id" && cmp -s "$work/selection" "$repository/$id/selection"; then
      echo "$id"
      return
    fi
  done
}

find_losses() { # since the last complete backup
  local last mount count folder before
  local -A counts
  last=$(last_complete)
  [[ $last && ! ${ACCEPT:-} ]] || return 0
  while IFS= read -rd '' mount; do
    lack "$mount is no longer mounted. If that is right, run once with ACCEPT=1."
  done < <(comm -z23 "$repository/$last/mounts" "$work/mounts")
  while read -rd '' count folder; do counts[$folder]=$count; done <"$repository/$last/counts"
  while read -rd '' count folder; do
    before=${counts[$folder]:-0}
    [[ $before =~ ^[0-9]+$ ]] || continue
    if ((count * 2 < before && (count == 0 || before - count >= 20))); then
      lack "$folder has $count files, and had $before. If that is right, run once with ACCEPT=1."
    fi
  done <"$work/counts"
}

# ---- Making a backup

ask() { # ask QUERY
  local client=(mysql --no-defaults) errors status=0
  ! command -v mariadb >/dev/null || client=(mariadb --no-defaults --skip-ssl)
  { errors=$("${client[@]}" --socket="$socket" --user="$user" -NBre "$1" 2>&1 >&3) || status=$?; } 3>&1
  [ -z "$errors" ] || say "$errors"
  explain_full_server <<<"$errors"
  return "$status"
}

describe_database() { # a data directory that was restored or upgraded is another one
  release=$(ask 'SELECT VERSION()') && datadir=$(ask 'SELECT @@datadir') &&
    echo "$release" && stat -L -c '%i %W' "$datadir/mysql"
}

find_base() { # find_base KIND: a complete backup of at least the same things
  local id size
  size=$(stat -c %s "$work/contents")
  for id in $(backups); do
    [ "$1" = incremental ] || [ "$(field "$id" kind)" = full ] || continue
    [[ $id < $new ]] || continue # the clock was set back
    ! incomplete "$id" || continue
    cmp -s -n "$size" "$work/contents" "$repository/$id/contents" || continue
    if (chain "$id") >/dev/null; then echo "$id"; return; fi
  done
}

renamed() { # has a folder of the base another name? tar can't always replay that
  sort -zu "$repository/$base/folders" "$work/folders" |
    cut -z -d' ' -f1 | uniq -zd | grep -zc . >/dev/null
}

find_folders() { # leaves the real paths of those that are there
  local folder present=()
  declare -p folders exclude >"$work/selection"
  for folder in "${folders[@]}"; do
    if [ -d "$folder" ]; then present+=("$folder"); else lack "$folder: expected a folder"; fi
  done
  folders=()
  [ ${#present[@]} = 0 ] || mapfile -d '' folders < <(realpath -z -- "${present[@]}")
}

write_archive() { # Exit status 1: a file changed while tar read it, as on any live site.
  "${tar[@]}" --create --format=posix --acls --sparse --no-check-device --warning=rename-directory \
    --listed-incremental="$work/files.snar" --directory=/ "${exclude[@]}" \
    --no-wildcards --no-unquote -- "${folders[@]#/}" 2>"$work/log" || [ $? = 1 ] ||
    grep -q 'Exiting with failure status due to previous errors' "$work/log" ||
    { tail -n 3 "$work/log" >&2; fail "tar has failed"; }
}

pack_files() { # tar also sees a rename where a new folder gets the inode of a deleted one
  local attempt
  for attempt in {1..8}; do
    write_archive | pack "$work/files.tar"
    grep -q 'Directory has been renamed' "$work/log" || return 0
    say "A folder was renamed or replaced while tar ran (attempt $attempt): taking all files."
    rm "$work"/files.*
  done
  : >"$work/log"
  lack "the folders are not backed up: exclude those that are replaced all the time."
}

back_up_files() {
  local vanished='No such file or directory$\|File removed before\|previous errors$'
  survey
  name_links
  find_losses
  if [ "$base" ] && renamed; then
    say "A folder was renamed or replaced: this backup takes all files."
  elif [ "$base" ]; then
    cp "$repository/$base/files.snar" "$work" # tar rewrites it
  fi
  pack_files
  sed -i "/$vanished/d" "$work/log"
  cat "$work/log" >&2
  ! grep -q ': Cannot \|: Read error' "$work/log" || lack "tar could not read all files."
  rm "$work/log"
}

back_up_mariadb() { # --extra-lsndir leaves what the next backup starts from
  if ! mariadb_backup --no-defaults --backup --stream=mbstream --skip-ssl --socket="$socket" --user="$user" \
    --target-dir="$work/target" --extra-lsndir="$work" --log-copy-interval=100 \
    ${base:+"--incremental-basedir=$repository/$base"} | pack "$work/mariadb.mbstream"; then
    rm -f "$work"/mariadb.mbstream.* "$work/log"
    lack "the database is not backed up."
  fi
  rm -rf "$work/target"
}

# An increment of MySQL has every folder, and for every file PATH@OFFSET with the changed
# bytes at that offset, and an empty PATH@SIZE. The names in a data directory have no blanks.
keep_changes() ( # keep_changes FOLDER: notes the hash of each MiB, and drops what the base has
  local file number
  cd "$1" || return
  find . -type f | while read -r file; do
    split -b 1M --filter=sha256sum "$file" | grep -n . | sed "s|:| $file |" || [ ! -s "$file" ] || return
  done | sort >"$work/blocks" || return
  [ "$base" ] || return 0
  find . -type f -printf '%s %p\n' >"$work/sizes" || return
  comm -23 "$work/blocks" "$repository/$base/blocks" | while read -r number file _; do
    dd if="$file" of="$file@$((number - 1 << 20))" bs=1M skip=$((number - 1)) count=1 status=none || return
  done || return
  while read -r number file; do
    { rm "$file" && : >"$file@$number"; } || return
  done <"$work/sizes"
  rm "$work/sizes"
)

back_up_mysql() { # the server itself writes a copy, and needs a folder for that
  local others table quoted
  local query="SELECT CONCAT(engine, ' table ', table_schema, '.', table_name) FROM information_schema.tables
    WHERE engine IN ('MyISAM', 'CSV', 'ARCHIVE') AND table_schema<>'mysql'"
  [ "$clone_folder" ] || clone_folder=$(ask 'SELECT @@secure_file_priv') || true
  [[ $clone_folder = /* && $clone_folder/ != "$datadir"* ]] || clone_folder=$(dirname "$datadir")
  clone=$clone_folder/script-clone-$(sha256sum <<<"$repository" | cut -c 1-8)
  quoted=${clone//\\/\\\\} quoted=${quoted//\'/\'\'}
  if rm -rf "$clone" && mkdir "$clone" && chown -h --reference="$datadir/mysql.ibd" "$clone" && others=$(ask "$query") &&
    ask "SET sql_mode=''; CLONE LOCAL DATA DIRECTORY='$quoted/data'" && others+=$'\n'$(ask "$query") &&
    chown -h "$UID" "$clone" && [ ! -L "$clone/data" ] && keep_changes "$clone/data" &&
    tar --create --file=- --directory="$clone/data" . | pack "$work/mysql.tar"; then
    while IFS= read -r table; do
      lack "$table is backed up without its rows: convert it to InnoDB, or back up with Drover."
    done < <(sort -u <<<"$others" | grep .)
  else
    rm -f "$work"/mysql.tar.*
    lack "the database is not backed up."
  fi
  rm -rf "$clone"
}

back_up_database() {
  case $release in
    *MariaDB*) back_up_mariadb ;;
    8.[04].*) back_up_mysql ;;
    *) lack "the database is not backed up: expected MariaDB, or MySQL 8.0 or 8.4, and not $release." ;;
  esac
}

commit() { # commit KIND
  local sums partial=false version=1
  if has "$work/mysql.tar"; then version=2; fi # older scripts must refuse it
  has "$work/files.tar" || has "$work/mariadb.mbstream" || has "$work/mysql.tar" || fail "nothing was backed up"
  [ ! -f "$work/lacks" ] || partial=true
  sums=$(cd "$work" && sha256sum -- *)
  echo "$sums" >"$work/SHA256SUMS"
  printf '{\n  "version": %s,\n  "id": "%s",\n  "kind": "%s",\n  "partial": %s,\n  "parent": "%s"\n}\n' \
    $version "$new" "$1" $partial "$base" >"$work/entry"
  sync "$work"/*
  mv -T "$work" "$repository/$new"
  mv "$repository/$new/entry" "$repository/$new/backup.json"
  sync "$repository/$new" "$repository"
}

back_up() { # back_up KIND
  local kind=$1 base='' new release datadir
  mkdir -p "$repository"
  exec 9>"$repository/script.lock"
  flock -n 9 || fail "another backup is running"
  work=$repository/script.unfinished clone=''
  trap 'rm -rf "$work" ${clone:+"$clone"}' EXIT
  rm -rf "$work"
  mkdir "$work"
  new=$(date -u +%Y%m%d-%H%M%S.%3N)
  declare -p folders exclude socket recipients >"$work/contents"
  if [ "$password_file" ]; then
    MYSQL_PWD=$(tr -d '\r' <"$password_file") || true # the server then refuses us
    export MYSQL_PWD
  fi
  if [ "$socket" ] && ! describe_database >>"$work/contents"; then
    lack "the database is not backed up."
    socket=''
  fi
  find_folders
  [ "$kind" = full ] || base=$(find_base "$kind")
  if [ "$kind" != full ] && [ -z "$base" ]; then
    say "There is no good base: taking a full backup."
    kind=full
  fi
  [ ${#folders[@]} = 0 ] || back_up_files
  [ -z "$socket" ] || back_up_database
  new=$new-${kind:0:4}
  commit "$kind"
  echo "$new"
  ! incomplete "$new" || fail "this backup is incomplete: keep the older ones"
}

# ---- Restoring

# Without --acls, tar restores ACLs as attributes, and so by number. But it never
# removes one, and new files would inherit from their folder. So the folders lose
# theirs first; every archive has all its folders, and tar finishes them last.
clear_acls() { # clear_acls ID
  find . -type d -exec ls -ldq {} + | grep -c '^.\{10\}+' >/dev/null || return 0
  if ! command -v setfacl >/dev/null; then
    say "Files may get ACLs that they did not have: install acl, and restore again."
    return
  fi
  setfacl -bk .
  { find . -type d -printf '%P/\0'; unpack "$repository/$1/files.tar" |
    "${tar[@]}" --list --no-xattrs --ignore-zeros --quoting-style=escape | sort -u | unescape; } |
    sort -z | uniq -zd | xargs -0r setfacl -bk --
}

restore_files() ( # --incremental also deletes what was deleted
  mkdir -p "$work/files"
  cd "$work/files"
  clear_acls "$1"
  umask 022 # for the folders above those of the backup
  unpack "$repository/$1/files.tar" |
    "${tar[@]}" --extract --incremental --same-permissions --delay-directory-restore --ignore-zeros
)

restore_mariadb() { # prepare the full backup, then apply each later one to it
  local into=$work/mariadb later=()
  if [ -d "$into" ]; then
    into=$work/increment later=(--incremental-dir="$work/increment")
  fi
  mkdir "$into"
  unpack "$repository/$1/mariadb.mbstream" | mbstream --extract --directory="$into"
  rm -f "$into"/*/*.isl # links to live tables outside the data directory
  # backup-my.cnf has the server's page size, system tablespace and encryption.
  mariadb_backup --defaults-file="$work/mariadb/backup-my.cnf" --prepare \
    --target-dir="$work/mariadb" "${later[@]}"
  rm -rf "$work/increment"
}

restore_mysql() ( # see keep_changes
  local into=$work/mysql piece
  [ ! -d "$into" ] || into=$work/increment
  mkdir "$into"
  cd "$into"
  unpack "$repository/$1/mysql.tar" | tar --extract --touch --no-same-owner --file=-
  [ "$into" = "$work/increment" ] || return 0
  find . -type f -empty >"$work/ends"
  find . -type f ! -empty >"$work/pieces"
  while IFS= read -r piece; do
    [[ ${piece##*@} =~ ^[0-9]+$ ]] || fail "$1 has $piece: expected PATH@SIZE"
    rm "$piece"
    [ ! -f "../mysql/${piece%@*}" ] || mv "../mysql/${piece%@*}" "${piece%@*}"
    truncate -s "${piece##*@}" "${piece%@*}"
  done <"$work/ends"
  while IFS= read -r piece; do
    dd if="$piece" of="${piece%@*}" bs=1M seek="${piece##*@}" oflag=seek_bytes conv=notrunc status=none
    rm "$piece"
  done <"$work/pieces"
  rm -r "$work"/{mysql,ends,pieces}
  mv "$into" "$work/mysql"
)

warn_incomplete() { # warn_incomplete ID
  local id
  say "$1 is incomplete: a part of the site is older, or missing."
  [ ! -f "$repository/$1/lacks" ] || sed 's/^/  /' "$repository/$1/lacks" >&2
  sed -n 's/\\"/"/g; s/^ *"reason": "\(.*\)",\?$/  \1/p' "$repository/$1/backup.json" >&2 # Drover's
  for id in $(backups); do
    incomplete "$id" || { say "The newest complete backup is $id."; return; }
  done
}

restore() { # restore FOLDER [ID]
  local target wanted=${2:-$(backups | sed -n 1p)} ids id encrypted
  target=$(realpath -m -- "$1")
  [ ! -e "$target" ] || fail "$target exists: name a new folder"
  [ "$wanted" ] || fail "$repository has no backups: set REPOSITORY"
  ids=$(chain "$wanted") || fail "nothing was restored: choose an ID from backup.sh list"
  encrypted=("$repository/$wanted"/*.age)
  [ ${#encrypted[@]} = 0 ] || [ -r "$identity" ] ||
    fail "$wanted is encrypted: set IDENTITY to the file with the age key"
  work=$(mktemp -d "$target.unfinished.XXXX")
  trap 'rm -rf "$work"' EXIT
  for id in $ids; do
    say "Unpacking $id"
    if has "$repository/$id/files.tar"; then restore_files "$id"; fi
    if has "$repository/$id/mariadb.mbstream"; then restore_mariadb "$id"; fi
    if has "$repository/$id/mysql.tar"; then restore_mysql "$id"; fi
  done
  mv -T "$work" "$target"
  if incomplete "$wanted"; then warn_incomplete "$wanted"; fi
  [ ! -d "$target/files" ] || echo "The folders are below $target/files."
  [ ! -d "$target/mariadb" ] || echo "MariaDB's data directory is $target/mariadb."
  [ ! -d "$target/mysql" ] || echo "MySQL's data directory is $target/mysql."
}

list() {
  local id state
  for id in $(backups | sort); do
    if (chain "$id") >/dev/null 2>&1; then state=ok; else state=BROKEN; fi
    if [ $state = ok ] && incomplete "$id"; then state=incomplete; fi
    printf '%-26s %-13s %s\n' "$id" "$(field "$id" kind)" "$state"
  done
}

case ${1:-}/$# in
  full/1 | differential/1 | incremental/1) back_up "$1" ;;
  list/1) list ;;
  restore/[23]) restore "${@:2}" ;;
  *) sed -n 's/^#   backup/backup/p' "$0" >&2; exit 2 ;;
esac
