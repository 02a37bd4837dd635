package dashboard

import "net/http"

// User is a [user:x] section without its password. An empty list means all programs, or all nodes.
type User struct {
	Name     string   `json:"name"`
	Role     string   `json:"role"`
	Programs []string `json:"programs"`
	Nodes    []string `json:"nodes"`
}

// serveUsers responds with the users in the configuration of this node.
func (d *Dashboard) serveUsers(w http.ResponseWriter, _ *http.Request) {
	users := []User{}
	for _, u := range d.cfg.Supervisor.Loaded().Users {
		users = append(users, User{Name: u.Name, Role: u.Role, Programs: list(u.Programs), Nodes: list(u.Nodes)})
	}
	writeJSON(w, http.StatusOK, users)
}
