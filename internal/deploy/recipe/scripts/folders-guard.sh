# Fails if one of the folders in the arguments has a file of the owner's. It needs stock.sh.
: "${hint?}"

for folder; do
    [ -e "$folder" ] || continue

    found=$(find "$folder/" ! -type d | while read -r file; do
        is_stock_page "$file" || { echo "$file"; break; }
    done)

    if [ -n "$found" ]; then
        echo "$folder is not empty: it has $found."
        echo "Move it away.$hint"
        exit 1
    fi
done
