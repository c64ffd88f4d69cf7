# Unpacks the owner's folder from standard input into $upload/app.
: "${upload?}"

rm -rf "$upload"
mkdir -p "$upload/app"
tar -C "$upload/app" -xz --no-same-owner --no-same-permissions || { rm -rf "$upload"; exit 1; }
