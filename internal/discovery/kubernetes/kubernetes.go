// Package kubernetes lists the endpoints of a Service, and watches its EndpointSlices. It speaks the API's JSON itself:
// client-go would double the size of the program.
package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/fetch"
)

// Account is the folder of a pod's service account.
const Account = "/var/run/secrets/kubernetes.io/serviceaccount"

// A Registry is the endpoints of one Service. It implements discovery.Registry.
type Registry struct {
	source  discoverconf.KubernetesSource
	account string        // the folder of a pod's service account
	timeout time.Duration // for an answer
	// watchFor is the length of a watch. A new list follows each, so a withdrawn right or a restored etcd is noticed.
	watchFor time.Duration
}

// New returns the registry. It connects when it is watched.
func New(source *discoverconf.KubernetesSource) *Registry {
	return &Registry{source: *source, account: Account, timeout: 10 * time.Second, watchFor: time.Minute}
}

// Watch implements discovery.Registry.
func (r *Registry) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	return discovery.Follow(ctx, r.follow)
}

// settings returns the source with its defaults. The service account's token goes only to the pod's own API server.
func (r *Registry) settings() (discoverconf.KubernetesSource, error) {
	s := r.source
	if s.Server != "" {
		s.Namespace = cmp.Or(s.Namespace, "default")
		return s, nil
	}

	host := os.Getenv("KUBERNETES_SERVICE_HOST")
	port := os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return s, errors.New("expected a server in the kubernetes block, because this is no pod")
	}

	s.Server = "https://" + net.JoinHostPort(host, port)
	s.CAFile = cmp.Or(s.CAFile, filepath.Join(r.account, "ca.crt"))

	if s.TokenFile+s.CertFile+s.User == "" {
		s.TokenFile = filepath.Join(r.account, "token")
	}

	var err error
	if s.Namespace == "" {
		s.Namespace, err = discovery.ReadSecret(filepath.Join(r.account, "namespace"))
	}

	return s, err
}

// follow lists the slices, and sends their endpoints after each change until the watch ends.
func (r *Registry) follow(ctx context.Context, send func(discovery.Listing)) error {
	s, err := r.settings()
	if err != nil {
		return err
	}

	client := fetch.New(s.HTTPClient)
	defer client.Close()

	address := fmt.Sprintf("%s/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices?labelSelector=%s",
		strings.TrimSuffix(s.Server, "/"), url.PathEscape(s.Namespace), url.QueryEscape("kubernetes.io/service-name="+s.Service))
	svc := &service{
		name:        s.Namespace + "/" + s.Service,
		port:        s.PortName,
		otherFamily: s.OtherFamily,
		slices:      map[string]endpoints{},
	}

	version, err := r.list(ctx, client, address, svc)
	if err != nil {
		return fmt.Errorf("list the EndpointSlices of %s: %w", svc.name, err)
	}

	if err := r.watch(ctx, client, address+"&resourceVersion="+url.QueryEscape(version), svc, send); err != nil {
		return fmt.Errorf("watch the EndpointSlices of %s: %w", svc.name, err)
	}

	return nil
}

// list puts all slices into svc, and returns the version at which a watch begins.
func (r *Registry) list(ctx context.Context, client *fetch.Client, address string, svc *service) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()

	body, _, err := client.Get(ctx, address, nil)
	if err != nil {
		return "", err
	}

	var list struct {
		Kind     string
		Metadata struct{ ResourceVersion string }
		Items    []json.RawMessage
	}

	// Any other object would decode as an empty list.
	if err := json.Unmarshal(body, &list); err != nil || list.Kind != "EndpointSliceList" {
		return "", errors.New("expected an EndpointSliceList in JSON")
	}

	for _, item := range list.Items {
		if err := svc.put(item); err != nil {
			return "", err
		}
	}

	return list.Metadata.ResourceVersion, nil
}
