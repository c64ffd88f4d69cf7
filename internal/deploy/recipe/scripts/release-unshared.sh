# Lists the files of $shared that the release $live serves and that have changed $since a Unix time, apart from the paths
# that match find's tests in the arguments. Each record has the file's time and name, and ends with NUL.
: "${shared?}" "${live?}" "${since?}"

cd "$shared"

# shellcheck disable=SC2185 # -files0-from has the paths
if [ -d "$live" ] && [ ! -L "$live" ]; then
    find "$live/" -lname "$shared/*" ! -xtype l -printf './%P\0'
else
    printf '.\0'
fi | find -files0-from - -ignore_readdir_race \( "$@" \) -prune -o ! -type d -newerct "@$since" -printf '%T@ %p\0'
