package enroll

import (
	"errors"
	"net/http"
	"sync"
)

// A host with release 0.1 deletes its apps and secrets when it meets a cluster, and its request does not say whether
// it has any. It must not get a certificate. A host with 0.2 and without apps is harmless, but sends the same request.
//
// The two releases differ in one respect: only 0.2 retries a request when its connection breaks, and the retry has the
// same key. The cluster therefore breaks the first connection of such a host, and accepts a retry. In its error
// message, release 0.1 prints only the URL. So the cluster first redirects the host to a URL whose query states the
// reason.

// tooOldQuery is the query of that URL.
const tooOldQuery = "refused=release-0.1-would-delete-the-apps-of-this-host--upgrade-supvisors-here-and-join-again"

// maxInterrupted limits the size of an interruptedHosts.
const maxInterrupted = 1000

var errMayDeleteApps = errors.New("it may run release 0.1, which would delete its apps; " +
	"a host with a newer release retries by itself")

// interruptedHosts holds the keys of the hosts whose connection was broken. Its zero value is empty.
type interruptedHosts struct {
	mu   sync.Mutex
	keys map[string]bool
}

// checkRelease returns errMayDeleteApps unless a request shows that its host keeps its apps.
func (h *interruptedHosts) checkRelease(r *http.Request, apps StoredApps, key string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if apps.CanSendVersions || apps.Cluster != "" || len(apps.Names) > 0 || h.keys[key] {
		return nil
	}
	if r.URL.RawQuery == tooOldQuery {
		if h.keys == nil || len(h.keys) == maxInterrupted {
			h.keys = map[string]bool{}
		}
		h.keys[key] = true
	}
	return errMayDeleteApps
}

// interruptJoin responds to a request for which checkRelease has failed.
func interruptJoin(w http.ResponseWriter, r *http.Request) {
	if r.URL.RawQuery == tooOldQuery {
		panic(http.ErrAbortHandler) // The server closes the connection.
	}
	http.Redirect(w, r, JoinPath+"?"+tooOldQuery, http.StatusTemporaryRedirect)
}
