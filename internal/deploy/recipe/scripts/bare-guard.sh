# Fails if the machine has a database, or what an earlier restore has set aside. The restore would delete either.

data=$(my_print_defaults mysqld server mariadb mariadbd 2>/dev/null | sed -n 's/^--datadir=//p' | tail -n 1)
data=${data:-/var/lib/mysql}

for found in "$data"/*/ /var/lib/.drover-restore-* /var/www/.drover-restore-*; do
    case ${found#"$data"/} in
    mysql/ | performance_schema/ | sys/ | lost+found/ | '#'*) ;;
    *)
        if [ -e "$found" ]; then
            echo "A restore needs a bare machine, and this one has $found."
            exit 1
        fi
        ;;
    esac
done
