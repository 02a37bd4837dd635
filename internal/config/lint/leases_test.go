package lint

import "testing"

func TestDelegatingCommand(t *testing.T) {
	for command, want := range map[string]bool{
		"/usr/bin/docker run --rm db":    true,
		`sh -c "podman compose up db"`:   true,
		"systemd-run --wait /usr/bin/db": true,
		"/usr/bin/dockerd --debug":       false,
		"/opt/mydocker run db":           false,
	} {
		t.Run(command, func(t *testing.T) {
			if got := delegatingCommand().MatchString(command); got != want {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}
