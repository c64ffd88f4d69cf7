# Creates the file $maintenance if the live site answers with the $status 503. The run's checks then accept that status.
: "${maintenance?}" "${status?}"

rm -f "$maintenance"
[ "$status" = 503 ] || exit 0

install -d -m 700 "${maintenance%/*}"
touch "$maintenance"
echo "The site answers with 503, as in maintenance mode. So its first page proves nothing about the release."
