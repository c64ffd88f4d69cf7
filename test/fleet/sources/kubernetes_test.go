//go:build fleet

package sources

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

const (
	apiServer = "https://127.0.0.1:6443"
	core      = "/api/v1/namespaces/shop/"
	rbac      = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/"
	slicesAt  = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices"
)

// newCertificate writes NAME.crt, which is its own authority, and NAME.key. It returns the path without the ending.
func newCertificate(t *testing.T, folder, name string) string {
	path := filepath.Join(folder, name)
	if out, err := exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN="+name,
		"-addext", "subjectAltName=IP:127.0.0.1", "-keyout", path+".key", "-out", path+".crt").CombinedOutput(); err != nil {
		t.Fatalf("openssl: %v: %s", err, out)
	}
	return path
}

type kubernetes struct{ api }

// addPod adds a ready pod of the Service "web", whose port "http" has this number.
func (k *kubernetes) addPod(n, port int) {
	k.do("POST", core+"pods", `{"metadata":{"name":"p%d","labels":{"app":"web"}},"spec":{"nodeName":"node",
		"containers":[{"name":"web","image":"none","ports":[{"name":"http","containerPort":%d}]}]}}`, n, port)
	k.setReady(n, "True")
}

// setReady writes a pod's status, as its kubelet would.
func (k *kubernetes) setReady(n int, ready string) {
	k.do("PATCH", fmt.Sprintf("%spods/p%d/status", core, n), `{"status":{"phase":"Running","podIP":"%s%d","conditions":[{"type":"Ready","status":%q}]}}`,
		servers, n, ready)
}

// addSlice adds a slice by hand. Its endpoints have no conditions.
func (k *kubernetes) addSlice(service, name, kind string, port int, addresses ...string) {
	k.do("POST", slicesAt, `{"metadata":{"name":%q,"labels":{"kubernetes.io/service-name":%q}},"addressType":%q,
		"ports":[{"name":"http","port":%d}],"endpoints":[{"addresses":["%s"]}]}`, name, service, kind, port, strings.Join(addresses, `"]},{"addresses":["`))
}

func TestKubernetes(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	bin := installed(t, "programs")
	server := newCertificate(t, folder, "server")
	client := newCertificate(t, folder, "drover")

	source := func(ca, settings string) string {
		return fmt.Sprintf("kubernetes {\n server %s\n namespace shop\n ca_file %s.crt\n %s\n }",
			apiServer, ca, settings)
	}

	token := "\n token_file " + write(t, folder, "token", "expired")
	s := newSite(t, folder, block{"web", source(server, "service web\n port_name http"+token), checked},
		block{"certificate", source(server, fmt.Sprintf("service web\n port_name metrics\n cert_file %s.crt\n key_file %[1]s.key", client)), anyPort},
		block{"distrust", source(client, "service web"+token), anyPort}, block{"many", source(server, "service many"+token), anyPort})

	s.start(lab.Director, bin+"/etcd", "--data-dir", t.TempDir(), "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
		"--listen-peer-urls=http://127.0.0.1:2380")
	roots := x509.NewCertPool()
	text, err := os.ReadFile(server + ".crt")
	must.NoError(t, err)
	roots.AppendCertsFromPEM(text)

	k := &kubernetes{api{site: s, url: apiServer, token: "root", tls: &tls.Config{RootCAs: roots}}}
	startAPIServer := func() *peer {
		p := s.start(lab.Director, bin+"/kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=192.0.2.1",
			"--tls-cert-file", server+".crt", "--tls-private-key-file", server+".key", "--client-ca-file", client+".crt", "--authorization-mode=RBAC",
			"--token-auth-file", write(t, folder, "tokens", "root,root,1,system:masters\nfresh,drover,2\n"), "--service-cluster-ip-range=203.0.113.0/24",
			"--service-account-key-file", server+".crt", "--service-account-signing-key-file", server+".key", "--service-account-issuer", apiServer,
			"--disable-admission-plugins=ServiceAccount")

		k.ready("/readyz")
		return p
	}

	s.step("start")
	apiserver := startAPIServer()

	controller := s.start(lab.Director, bin+"/kube-controller-manager", "--controllers=endpointslice", "--leader-elect=false", "--secure-port=0",
		"--kubeconfig", write(t, folder, "kubeconfig", fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"c",
			"clusters":[{"name":"c","cluster":{"server":%q,"certificate-authority":"%s.crt"}}],"users":[{"name":"c","user":{"token":"root"}}],
			"contexts":[{"name":"c","context":{"cluster":"c","user":"c"}}]}`, apiServer, server)))

	k.do("POST", "/api/v1/namespaces", `{"metadata":{"name":"shop"}}`)
	k.do("POST", "/api/v1/nodes", `{"metadata":{"name":"node"}}`)

	s.step("another authority, an expired token, no rights, and the guide's rights")
	s.awaitReport("distrust", "certificate signed by unknown authority")
	s.awaitReport("web", "401 Unauthorized")
	write(t, folder, "token", "fresh")
	s.awaitReport("web", "403 Forbidden")
	k.do("POST", rbac+"roles", `{"metadata":{"name":"drover"},"rules":[{"apiGroups":["discovery.k8s.io"],"resources":["endpointslices"],"verbs":["list","watch"]}]}`)
	k.do("POST", rbac+"rolebindings", `{"metadata":{"name":"drover"},"roleRef":{"kind":"Role","name":"drover"},"subjects":[{"kind":"User","name":"drover"}]}`)
	s.awaitReport("web", "the Service shop/web has no EndpointSlice")

	s.step("slices with different ports under one name")
	k.do("POST", core+"services", `{"metadata":{"name":"web"},"spec":{"selector":{"app":"web"},
		"ports":[{"name":"metrics","port":9100},{"name":"http","port":80,"targetPort":"http"}]}}`)
	k.addPod(11, 80)
	k.addPod(12, 80)
	k.addPod(13, 8080)
	s.awaitPool("web", "11:80=1 12:80=1 13:8080=1")
	s.awaitPool("certificate", "11:9100=1 12:9100=1 13:9100=1")

	s.step("a pod that is not ready, a deleted one, and the last one")
	k.setReady(11, "False")
	k.do("DELETE", core+"pods/p12", "")
	s.awaitPool("web", "11:80=0 12:80=0 13:8080=1")
	k.do("DELETE", core+"pods/p13", "")
	s.awaitPool("web", "11:80=0 12:80=1 13:8080=1")

	s.step("two of three pods leave in order")
	k.setReady(11, "True")
	s.awaitPool("web", "11:80=1 12:80=0 13:8080=0")
	k.do("DELETE", core+"pods/p12?gracePeriodSeconds=0", "")
	k.do("DELETE", core+"pods/p13?gracePeriodSeconds=0", "")
	s.awaitPool("web", "11:80=1")
	controller.kill()

	s.step("no conditions, an address in two slices, a host name")
	k.addSlice("web", "names", "FQDN", 80, "web.example.com")
	k.addSlice("web", "twin", "IPv4", 80, servers+"11", servers+"12")

	const pool = "11:80=1 12:80=1"
	s.awaitPool("web", pool)
	s.awaitReport("web", "no error\nlisted 2.\n"+`slice "names": expected an IP address`)

	s.step("frozen")
	apiserver.signal(syscall.SIGSTOP)
	s.keeps("web", "the EndpointSlices of shop/web", pool)
	apiserver.signal(syscall.SIGCONT)
	s.step("a restarting server answers 403")
	apiserver.kill()
	startAPIServer()
	s.keeps("web", "no error\nlisted 2.", pool)

	s.step("many")
	k.addSlice("many", "one", "IPv4", 80, servers+"11")
	s.awaitPool("many", "11:80=1")

	for first := 0; first < crowd; first += 125 {
		addresses := make([]string, 125)
		port := 0
		for i := range addresses {
			addresses[i], port = member(first + i)
		}
		k.addSlice("many", fmt.Sprint("many", first), "IPv4", port, addresses...)
	}

	s.quickAmongMany(func(weight int) {
		k.do("PATCH", slicesAt+"/one", `{"endpoints":[{"addresses":["%s11"],"conditions":{"ready":%t}}]}`,
			servers, weight > 0)
	})
}
