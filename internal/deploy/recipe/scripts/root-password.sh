# root_password prints the password with which root's client logs in to the database.
root_password() {
    { my_print_defaults --show client mysql 2>/dev/null || my_print_defaults client mysql; } |
        sed -n 's/^--password=//p' | tail -n 1
}
