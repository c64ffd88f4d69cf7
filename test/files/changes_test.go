package files

import (
	"fmt"
	"strings"
	"time"
)

// both runs a script in the model, and then in a server's tree.
func (r *trial) both(s *Server, script string) {
	r.t.Helper()
	s.Run("for top in ../model site; do (cd $top\n" + script + "\n); done")
}

// change makes random changes on the origin and, in a merging tree, uploads on the others. It leaves one server out.
func (r *trial) change(except *Server) {
	for _, s := range r.Servers {
		r.made++
		if r.merge && s != r.origin && s != except {
			r.both(s, fmt.Sprintf("mkdir -p uploads; seq %d > uploads/%d", r.IntN(50000), r.made))
		}
	}

	if r.origin == except {
		return
	}

	script := []string{"mkdir -p d0 d1 d2"}
	for range 12 {
		script = append(script, r.edit())
	}

	if r.skew != 0 {
		script = append(script, fmt.Sprintf("find d? -exec touch -h -d @%d {} +", time.Now().Add(r.skew).Unix()))
	}

	r.both(r.origin, strings.Join(script, "\n"))
}

func (r *trial) edit() string {
	r.made++
	folder := fmt.Sprint("d", r.IntN(3))

	edits := []string{
		"echo NUMBER > FILE",
		"echo NUMBER >> FILE",
		"seq NUMBER 90000 > FILE",
		"for i in {1..20}; do echo NUMBER $i > FOLDER/f$i; done",
		"echo NUMBER > FOLDER/new; mv FOLDER/new FILE",
		"echo NUMBER > FOLDER/$'\\xd6\\xd0\\n'",
		"echo >> FILE; ln FILE FOLDER/hardNUMBER",
		"echo >> FILE; setfacl -m u:NUMBER:r FILE",
		"ln -sfn fNUMBER FOLDER/link",
		"rm -f FILE",
		"rm -r FOLDER; mkdir FOLDER",
		"mv FOLDER movedNUMBER; mkdir FOLDER",
	}

	return strings.NewReplacer("NUMBER", fmt.Sprint(r.made), "FOLDER", folder, "FILE", fmt.Sprint(folder, "/f", r.IntN(4))).Replace(edits[r.IntN(len(edits))])
}
