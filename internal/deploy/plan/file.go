package plan

import (
	"cmp"
	"fmt"
	"path"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// paths returns the assignments of shell variables for the paths of a file and of its copies in the state.
func (e *Engine) paths(f *File) string {
	return fmt.Sprintf("file=%s written=%s pending=%s\n",
		shell.Quote(f.Path), shell.Quote(e.State+"/files"+f.Path), shell.Quote(e.State+"/pending"+f.Path))
}

// variables returns the assignments that the scripts for a file use.
func (e *Engine) variables(f *File) string {
	return e.paths(f) + "content=" + shell.Quote(f.Content) + "\n"
}

// isWritten returns a script that succeeds if the file is in force. Its mode and owner count only
// if the File names them.
func (e *Engine) isWritten(f *File) string {
	script := e.variables(f) + `[ ! -e "$pending" ]
cmp -s "$file" "$written"
printf %s "$content" | cmp -s - "$file"
`

	if f.Mode != 0 {
		script += fmt.Sprintf("[ $(stat -Lc %%a \"$file\") = %o ]\n", f.Mode.Perm())
	}
	if f.Owner != "" {
		script += `[ $(stat -Lc %U:%G "$file") = ` + shell.Quote(f.Owner) + " ]\n"
	}

	return script
}

const isRemoved = `[ ! -e "$pending" ]
[ ! -e "$written" ]`

// isOurs returns a script that fails if replacing or removing the file would lose somebody's work.
func (e *Engine) isOurs(f *File) string {
	return e.variables(f) + `[ -e "$file" ] || exit 0
if cmp -s "$file" "$written" || cmp -s "$file" "$pending" || printf %s "$content" | cmp -s - "$file"; then exit 0; fi
if [ -e "$written" ]; then
  echo "$file was edited by hand. To see how:"
  echo "  diff $written \\"
  echo "    $file"
else
` + test("foreign", cmp.Or(f.Foreign, "false")) + `  [ $foreign != 0 ] || exit 0
  echo "$file exists, and deploy has not written it."
fi
echo "To keep it, add to the site's file: keep $file"
echo "To have it written anew, move it away."
exit 1`
}

// writeScript returns a script that replaces a file in one step.
func (e *Engine) writeScript(f *File) string {
	folder, name := path.Split(f.Path)
	return e.variables(f) + fmt.Sprintf(`new=%s
mkdir -p "${file%%/*}" "${written%%/*}" "${pending%%/*}"
trap 'rm -f "$new"' EXIT
(umask 077; printf %%s "$content" >"$new")
%s
chmod %o "$new"
%s
if cmp -s "$file" "$pending"; then cp -p "$pending" "$written"; fi
cp -p "$new" "$pending"
sync "$new" "$pending"
mv "$new" "$file"
%s
mv "$pending" "$written"`, shell.Quote(folder+"."+name+".new"), chown(f, `"$new"`), cmp.Or(f.Mode, 0o644).Perm(),
		subshell(cmp.Or(f.Validate, ":")), subshell(cmp.Or(f.Then, ":")))
}

func chown(f *File, word string) string {
	if f.Owner == "" {
		return ""
	}
	return "chown " + shell.Quote(f.Owner) + " " + word
}

func (e *Engine) removeScript(f *File) string {
	return e.paths(f) + `rm -f "$file"
` + subshell(cmp.Or(f.Gone, ":")) + `
rm -f "$pending" "$written"`
}
