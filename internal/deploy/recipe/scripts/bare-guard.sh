# Fails if the machine has a database, or what an earlier restore has set aside. The restore would delete either.

for found in /var/lib/mysql/*/ /var/lib/.drover-restore-* /var/www/.drover-restore-*; do
    case ${found#/var/lib/mysql/} in
    mysql/ | performance_schema/ | sys/ | lost+found/ | '#'*) ;;
    *)
        if [ -e "$found" ]; then
            echo "A restore needs a bare machine, and this one has $found."
            exit 1
        fi
        ;;
    esac
done
