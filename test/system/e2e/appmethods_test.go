package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// appCondition is the condition of the app shop before a call. It is an index into a byCondition.
type appCondition int

const (
	appHealthy  appCondition = iota
	appDegraded              // web_1 is FATAL, because its command is missing.
	appStopped
)

// byCondition holds a text for the healthy, the degraded and the stopped app.
type byCondition [3]string

func inAll(text string) byCondition { return byCondition{text, text, text} }

// webStates holds the states of web_0 and web_1.
var webStates = byCondition{"RUNNING RUNNING", "RUNNING FATAL", "STOPPED STOPPED"}

const (
	idleReport = "[program:report]\ncommand=true\nschedule=0 3 29 2 *\n"
	shopOfCats = "user=root\n" + idleReport +
		"[program:web]\ncommand=@DIR@/web_%(process_num)d\nreplicas=2\nstartsecs=0\nstartretries=0\nretry_fatal=0\n" +
		"redirect_stderr=false\n"
)

// appCall is a call of a method, with its expected outcome.
type appCall struct {
	method string
	args   []any
	// members names the members of structs that the text of the result has, separated by spaces.
	members string
	// want holds regular expressions for the whole text of the result, or of the fault.
	want byCondition
	// then holds the states of web_0 and web_1 after the call. An empty text means that they do not change.
	then byCondition
	// undo names a method that reverses the call, if it succeeds, with the same arguments.
	undo string
	// isPolled is true if the call is repeated until it has the result, because a program writes its output later.
	isPolled bool
}

// shopNode is a node of a cluster that has the app shop.
type shopNode struct{ *daemontest.Daemon }

// startShop starts a cluster of one node, and deploys shopOfCats.
func startShop(t *testing.T, client string) (shopNode, oneOffClient) {
	h := daemontest.NewHost(t)
	h.Write("conf", oneOffNode+"[rpcinterface:supvisors]\nsynchro_options=LIST\ncluster_secret=0123456789abcdef\n"+
		"supvisors_list=<node1>127.0.0.1:@PORT@\n")
	n := shopNode{Daemon: h.Start()}
	n.await("OPERATION", "fsm_statename", "supvisors.get_supvisors_state")
	n.Write("web", "#!/bin/sh\necho out; echo err >&2; exec cat\n")
	err := errors.Join(os.Chmod(n.Path("web"), 0o755),
		os.Symlink("web", n.Path("web_0")), os.Symlink("web", n.Path("web_1")))
	if err != nil {
		t.Fatal(err)
	}
	admin := newOneOffClient(t, client, "-s", "unix://"+n.Path("sock"))
	admin.deployShop(n.Host, shopOfCats, 0)
	return n, admin
}

func (n shopNode) rename(from, to string) {
	if err := os.Rename(n.Path(from), n.Path(to)); err != nil {
		n.T.Fatal(err)
	}
}

// text calls a method, and returns the text of its result or its fault.
func (n shopNode) text(members, method string, args ...any) string {
	var result any
	if err := n.CallAt("unix://"+n.Path("sock"), &result, method, args...); err != nil {
		return rpc.AsFault(err).Text
	}
	return strings.ReplaceAll(strings.Join(flatten(result, strings.Fields(members)), " "), "127.0.0.1:"+n.Port, "self")
}

// flatten returns the scalars in a value. Of a struct, it includes only the given members.
func flatten(value any, members []string) (words []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			words = append(words, flatten(element, members)...)
		}
	case rpc.Map:
		for _, name := range members {
			member, _ := value.Get(name)
			words = append(words, flatten(member, members)...)
		}
	default:
		words = []string{fmt.Sprint(value)}
	}
	return words
}

func matchesWhole(pattern, text string) bool {
	return regexp.MustCompile(`^(?s:` + pattern + `)$`).MatchString(text)
}

func (n shopNode) want(pattern, members, method string, args ...any) {
	n.T.Helper()
	if got := n.text(members, method, args...); !matchesWhole(pattern, got) {
		n.T.Errorf("%s%v: got %q, want %q", method, args, got, pattern)
	}
}

func (n shopNode) await(pattern, members, method string, args ...any) {
	n.T.Helper()
	var got string
	defer func() {
		if !matchesWhole(pattern, got) {
			n.T.Logf("the last result was %q", got)
		}
	}()
	n.Until(fmt.Sprintf("%s%v returns %q", method, args, pattern), func() bool {
		got = n.text(members, method, args...)
		return matchesWhole(pattern, got)
	})
}

func (n shopNode) awaitWeb(states string) {
	n.T.Helper()
	n.await(states, "statename", "supvisors.get_process_info", "shop:web")
}

// enter brings the app into a condition. It ignores faults, because the app may be in that condition already.
func (n shopNode) enter(condition appCondition) {
	n.T.Helper()
	if condition == appStopped {
		n.text("", "supvisors.stop_application", "shop")
	} else {
		n.text("", "supvisors.start_application", "CONFIG", "shop")
	}
	n.awaitWeb(webStates[condition])
	n.await("STOPPED "+webStates[condition], "statename", "supervisor.getAllProcessInfo")
	n.await(shopInfo[condition], applicationMembers, "supvisors.get_application_info", "shop")
}

// TestMethodsWithApp calls each method of Supervisor and Supvisors with a healthy, a degraded and a stopped app.
func TestMethodsWithApp(t *testing.T) {
	t.Parallel()
	client := buildOneOffClient(t)
	for i, name := range []string{"healthy", "degraded", "stopped"} {
		condition := appCondition(i)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, _ := startShop(t, client)
			n.checkEachMethodHasCall()
			n.await("out\n", "", "supervisor.readProcessStdoutLog", "shop:web_0", 0, 0)
			n.await("err\n", "", "supervisor.readProcessStderrLog", "shop:web_0", 0, 0)
			if condition == appDegraded {
				n.rename("web_1", "missing")
				n.want("true", "", "supvisors.stop_process", "shop:web_1")
			}
			n.enter(condition)
			for _, call := range appCalls {
				n.check(call, condition)
			}
			for _, method := range endingMethods {
				n.checkEnd(method)
				n.awaitWeb(webStates[condition])
			}
			n.Stop()
		})
	}
}

func (n shopNode) checkEachMethodHasCall() {
	n.want(`.* supvisors\..*`, "", "system.listMethods")
	for method := range strings.FieldsSeq(n.text("", "system.listMethods")) {
		isInherited := strings.HasPrefix(method, "supervisor.") || strings.HasPrefix(method, "supvisors.")
		hasCall := slices.ContainsFunc(appCalls, func(c appCall) bool { return c.method == method })
		if isInherited && !hasCall && !slices.Contains(endingMethods, method) {
			n.T.Errorf("%s has no row in appCalls", method)
		}
	}
}

// check makes a call, and brings the app back into its condition.
func (n shopNode) check(call appCall, condition appCondition) {
	n.T.Log(call.method, call.args)
	if call.isPolled {
		n.await(call.want[condition], call.members, call.method, call.args...)
	} else {
		n.want(call.want[condition], call.members, call.method, call.args...)
	}
	n.awaitWeb(cmp.Or(call.then[condition], webStates[condition]))
	if call.then == webStops {
		n.await(shopInfo[appStopped], applicationMembers, "supvisors.get_application_info", "shop")
	}
	if call.undo != "" && call.want[condition] == "true" {
		n.want("true", "", call.undo, call.args...)
	}
	if call.then != (byCondition{}) {
		n.enter(condition)
	}
}

// checkEnd calls one of endingMethods, and waits until the daemon operates again.
func (n *shopNode) checkEnd(method string) {
	const started = "supervisord started with pid"
	n.T.Log(method)
	starts := strings.Count(n.Read("log"), started)
	n.want("true", "", method)
	if strings.HasSuffix(method, ".shutdown") {
		n.Wait()
		n.CheckClean()
		n.Daemon = n.Start()
	}
	n.AwaitLog(started, starts+1)
	n.await("OPERATION", "fsm_statename", "supvisors.get_supvisors_state")
}

func TestAppFromFailureToScaleZero(t *testing.T) {
	t.Parallel()
	n, admin := startShop(t, buildOneOffClient(t))
	wantApp := func(want string) {
		t.Helper()
		n.await(want, applicationMembers, "supvisors.get_all_applications_info")
	}
	n.want("true", "", "supvisors.stop_process", "shop:web")
	n.rename("web_1", "missing")
	n.want(webFails, "", "supvisors.start_process", "CONFIG", "shop:web_1")
	wantApp("shop true STOPPED true false")

	n.rename("missing", "web_1")
	n.want("true", "", "supvisors.restart_sequence")
	n.awaitWeb("STOPPED RUNNING")
	wantApp("shop true RUNNING false false")

	admin.deployShop(n.Host, "user=root\n[program:web]\ncommand=cat\nreplicas=0\n", 0)
	wantApp("shop true STOPPED false false")
	for _, name := range []string{"shop", "shop:*", "shop:web"} {
		n.await("", "statename", "supvisors.get_process_info", name)
	}

	admin.Write("supvisors.conf", n.Expand("[app:blog]\npath=@DIR@/blog\nsoak=0\nuser=root\n[program:web]\ncommand=cat\nreplicas=0\n"))
	admin.MustRun(append(admin.prefix, "deploy", admin.Dir)...)
	n.want("BAD_NAME: .* use blog:web or shop:web", "", "supvisors.disable", "web")
	n.Stop()
}

func TestInnerProcessInfoOfSpreadProgram(t *testing.T) {
	t.Parallel()
	web := replicated("web", "2")
	pair := startPair(t, "", web, web)
	defer pair.Stop()
	n := shopNode{Daemon: pair.Nodes[0]}
	n.await("RUNNING RUNNING", "statename", "supvisors.get_process_info", "web")
	n.want("web_[01]", "name", "supvisors.get_inner_process_info", "node2", "web")
}
