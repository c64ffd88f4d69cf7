# Keeps only the arguments that no installed package is or provides. apt would upgrade the others.
installed=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides}\n' | sed -n 's/^installed//p' | tr ',\n' '  ')

for package; do
    shift
    case $installed in
    *" $package "*) ;;
    *) set -- "$@" "$package" ;;
    esac
done
