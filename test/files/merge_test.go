package files

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// serveUploads serves the tree on port 81, and stores what is PUT.
func (s *Server) serveUploads() *atomic.Int32 {
	var stored atomic.Int32
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServer(http.Dir(s.Site)))

	mux.HandleFunc("PUT /", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		path := filepath.Join(s.Site, r.URL.Path)
		if err != nil || os.MkdirAll(filepath.Dir(path), 0o755) != nil || os.WriteFile(path, body, 0o644) != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		stored.Add(1)
	})

	var listener net.Listener
	s.c.Must(s.c.Lab.Do(s.Name, func() (err error) {
		listener, err = net.Listen("tcp4", ":81")
		return err
	}))

	server := &http.Server{Handler: mux}
	go func() { _ = server.Serve(listener) }()
	s.c.t.Cleanup(func() { server.Close() })

	return &stored
}

func TestSlowUploadsThroughTheVIP(t *testing.T) {
	tier.Slow(t)

	c, rs1, _, _ := trio(t, "merge")
	c.Start()

	run := func(node, line string) string {
		out, err := c.Lab.Exec(t.Context(), node, strings.Fields(line)...)
		c.Must(err)
		return string(out)
	}

	vip := c.Lab.Topology.VIP(lab.V4).String() + ":81"
	run(lab.Director, "ipvsadm -A -s rr -t "+vip)

	var stored []*atomic.Int32
	for _, s := range c.Servers {
		stored = append(stored, s.serveUploads())
		run(lab.Director, "ipvsadm -a -g -t "+vip+" -r "+s.Addr.String())
	}

	rs1.fill("photos", 100)
	const curl = "curl -qsSf --noproxy * "
	run(lab.Client, curl+"-H Connection:close -T "+rs1.Home+"/photos/[1-100] http://"+vip+"/2026/12/")
	c.Same()

	want := rs1.Run("cat photos/{1..100}")
	for i, s := range c.Servers {
		got := run(lab.Client, fmt.Sprintf(curl+"http://%s:81/2026/12/[1-100]", s.Addr))
		if got != want || stored[i].Load() < 20 {
			t.Errorf("%s took %d uploads, want a third. It serves:\n%s", s.Name, stored[i].Load(), got)
		}
	}
}

func TestMerge(t *testing.T) {
	c, rs1, rs2, rs3 := trio(t, "merge")
	rs1.fill("site", 6)
	rs1.fill("site/deep/album", 2)
	rs1.Run("chown 33 site; touch -d 2020-01-01 site; touch -d 2099-01-01 site/6")
	c.Start()
	c.Same()
	rs3.Run("stat -c %u site; cp -a site before", "33")

	rs3.away(func() {
		rs3.Run("cd site; echo older > 1; touch -d '1 hour' 1; echo newer > 2; touch -d '3 hours' 2; echo edited > 4; echo new > deep/album/new")
		rs2.Run("cd site; echo middle | tee 1 2; touch -d '2 hours' 1 2; rm 5; echo now > 6")
		rs1.Run("rm -r site/{3,4,deep}")
		c.Same(rs1, rs2)
		rs2.away(func() {})
		rs1.StopAgent(syscall.SIGTERM) // rs2 must pass on the origin's word
	})

	c.Same(rs2, rs3)
	rs1.StartAgent()
	c.Same()
	rs1.Run("cd site; cat 1 2 4 5 6 deep/album/new", "middle newer edited site 5 now new")
	rs1.has(6)
	rs3.Run("cat state/files/trees/site/trash/*/1", "older")

	// A server that comes back from an old image, without its state, brings no deleted file back.
	rs3.away(func() { rs3.Run("rm -r site state/files/trees; mv before site") })
	c.Same()
	rs1.has(6)

	rs2.Run("echo again > site/3; touch -d 2001-01-01 site/3")
	rs1.Await("cat site/3", "again")
	c.Same()

	// Nothing loops: full passes from all sides touch no file and send no byte.
	snapshot := func() (text string) {
		for _, s := range c.Servers {
			s.Run("drover files sync")
			s.Await("drover files status | grep -c 'in step'", "2")
			text += s.Run("find site -printf '%p %C@\n'; drover files status --json | grep sent_bytes")
		}
		return text
	}

	if before, after := snapshot(), snapshot(); before != after {
		t.Errorf("the tree keeps changing:\n%s\nthen:\n%s", before, after)
	}
}
