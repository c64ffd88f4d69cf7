//go:build fleet

package image

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

// A service is what an example says about the director's container.
type service struct {
	Image        string   `json:"image"`
	ReadOnly     bool     `json:"read_only"`
	Capabilities []string `json:"cap_add"`
	Volumes      []string `json:"volumes"` // HOST:CONTAINER
	Healthcheck  struct{ Test []string }
}

func (s service) probe() []string { return s.Healthcheck.Test[1:] }

func readExample(t *testing.T, name string, into any) {
	text, err := os.ReadFile("../../../deploy/container/" + name)
	must.NoError(t, err)
	must.NoError(t, yaml.Unmarshal(text, into))
}

func composeService(t *testing.T) service {
	var file struct{ Services struct{ Director service } }
	readExample(t, "compose.yaml", &file)
	return file.Services.Director
}

// TestExamplesAgree checks that the Kubernetes example has the settings that TestImage runs, and
// that both name this version.
func TestExamplesAgree(t *testing.T) {
	type pod struct {
		Containers []struct {
			Image           string
			SecurityContext struct {
				ReadOnlyRootFilesystem bool
				Capabilities           struct{ Add []string }
			}
			ReadinessProbe struct{ Exec struct{ Command []string } }
			VolumeMounts   []struct{ Name, MountPath string }
		}
		Volumes []struct {
			Name     string
			HostPath struct{ Path string }
		}
	}

	var file struct {
		Spec struct{ Template struct{ Spec pod } }
	}
	readExample(t, "kubernetes.yaml", &file)
	c := file.Spec.Template.Spec.Containers[0]

	paths := map[string]string{}
	for _, v := range file.Spec.Template.Spec.Volumes {
		paths[v.Name] = v.HostPath.Path
	}

	paths["config"] = "/etc/keepalived" // a Secret
	got := service{Image: c.Image, ReadOnly: c.SecurityContext.ReadOnlyRootFilesystem, Capabilities: c.SecurityContext.Capabilities.Add}
	got.Healthcheck.Test = append([]string{"CMD"}, c.ReadinessProbe.Exec.Command...)

	for _, m := range c.VolumeMounts {
		got.Volumes = append(got.Volumes, paths[m.Name]+":"+m.MountPath)
	}

	if diff := cmp.Diff(composeService(t), got); diff != "" {
		t.Errorf("-Compose +Kubernetes:\n%s", diff)
	}
	if want := "localhost/drover:" + version(t); got.Image != want {
		t.Errorf("the image is %s, want %s", got.Image, want)
	}
}

func version(t *testing.T) string {
	v, _, _ := strings.Cut(strings.Fields(run(t, harness.Program, "version"))[1], "+")
	return v
}
