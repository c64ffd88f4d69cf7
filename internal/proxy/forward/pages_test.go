package forward

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestEmptyErrorRedirect(t *testing.T) {
	inMemory(t, "it opens no label", func(r *rig) {
		r.site.Default = model.Actions{ErrorPages: []model.ErrorPage{{Statuses: []int{404}, Redirect: "{header.Back}"}}}
		r.site.Rules = []model.Rule{{
			When:    []model.Condition{{On: model.Label}},
			Actions: model.Actions{Answer: &model.Answer{Text: "secret"}},
		}}

		r.check("body", r.get("/").body, "404 Not Found\n")
	})
}

func TestPageThatLinksToAScript(t *testing.T) {
	r := newRig(t, false)
	link := filepath.Join(t.TempDir(), "error.html")
	r.must(os.Symlink(r.file("error.php", "<?php"), link))
	r.site.Default.ErrorPages = []model.ErrorPage{{Statuses: []int{404}, File: link}}

	for protocol, refused := range map[model.Protocol]bool{model.FCGI: true, model.HTTP1: false} {
		r.pool.Protocol = protocol
		_, err := New(Options{}).Prepare(&r.config)
		r.check("refused with "+string(protocol), strings.Contains(fmt.Sprint(err), "whose source would be sent"), refused)
	}
}
