package fallback

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// locateBySupvisors emulates ops.locate with the Supvisors API.
func locateBySupvisors(ctx context.Context, call control.CallFunc) ([]control.Location, error) {
	err := call(ctx, "", "supvisors.get_api_version", nil)
	if isFault(err, rpc.UnknownMethod) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var server struct {
		Nick  string `xmlrpc:"nick_identifier"`
		State string `xmlrpc:"fsm_statename"`
	}
	if err := call(ctx, "", "supvisors.get_supvisors_state", &server); err != nil {
		return nil, err
	}
	var applications []struct {
		Name      string `xmlrpc:"application_name"`
		IsManaged bool   `xmlrpc:"managed"`
	}
	err = call(ctx, "", "supvisors.get_all_applications_info", &applications)
	if isFault(err, rpc.BadSupvisorsState) {
		return locateOnServer(ctx, call, server.Nick, "the cluster is in the state "+server.State)
	}
	if err != nil {
		return nil, err
	}
	isManaged := map[string]bool{}
	for _, application := range applications {
		isManaged[application.Name] = application.IsManaged
	}
	all, err := locateAll(ctx, call, server.Nick)
	var list []control.Location
	for _, l := range all {
		switch managed, isVisible := isManaged[l.Group]; {
		case managed:
			list = append(list, l)
		case !isVisible && l.IsRemote():
			// The application is hidden from users who may access only some of its programs.
			l.Doubt = "it runs on " + strings.Join(l.Running, ", ") + ", and this login cannot see whether it is managed"
			l.Running = nil
			list = append(list, l)
		}
	}
	return list, err
}

// locateAll returns the locations of all processes of the cluster, whether they are managed or not.
func locateAll(ctx context.Context, call control.CallFunc, server string) (list []control.Location, err error) {
	var nodes []struct {
		Identifier string `xmlrpc:"identifier"`
		Nick       string `xmlrpc:"nick_identifier"`
	}
	if err := call(ctx, "", "supvisors.get_all_instances_info", &nodes); err != nil {
		return nil, err
	}
	nicks := map[string]string{}
	for _, n := range nodes {
		nicks[n.Identifier] = n.Nick
	}
	var infos []struct {
		Group       string   `xmlrpc:"application_name"`
		Name        string   `xmlrpc:"process_name"`
		Identifiers []string `xmlrpc:"identifiers"`
	}
	err = call(ctx, "", "supvisors.get_all_process_info", &infos)
	for _, info := range infos {
		l := control.Location{Group: info.Group, Name: info.Name, Node: server}
		for _, identifier := range info.Identifiers {
			l.Running = append(l.Running, nicks[identifier])
		}
		list = append(list, l)
	}
	return list, err
}

// locateOnServer returns locations for only the server's own processes, for a time when the cluster cannot be
// queried. Each location has Doubt set, because any of these processes may be managed.
func locateOnServer(ctx context.Context, call control.CallFunc, server, doubt string) (list []control.Location, err error) {
	var infos []struct {
		control.ProcessName
		State int `xmlrpc:"state"`
	}
	err = call(ctx, "", "supervisor.getAllProcessInfo", &infos)
	for _, info := range infos {
		l := control.Location{Group: info.Group, Name: info.Name, Node: server, Doubt: doubt}
		if !process.State(info.State).IsStopped() {
			l.Running = []string{server}
		}
		list = append(list, l)
	}
	return list, err
}
