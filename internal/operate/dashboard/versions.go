package dashboard

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/rpc"
)

// FileLine is a line of an app's file.
type FileLine struct {
	Text string `json:"text"` // with secrets masked
	// ID is equal for the lines of one response that are equal before masking. A page can thus show that a secret has
	// changed without knowing it.
	ID int `json:"id"`
}

// serveFailedVersions responds with the failed and cancelled versions of an app, or with null if there is no such
// app. A page learns from this whether it shows an app or a release.
func (d *Dashboard) serveFailedVersions(w http.ResponseWriter, r *http.Request) {
	versions, err := d.cfg.Versions.FailedVersions(r.Context(), r.URL.Query().Get("app"))
	if err != nil && rpc.AsFault(err).Code != rpc.BadName {
		writeFault(w, err)
		return
	}
	writeJSON(w, http.StatusOK, versions)
}

// serveAppFiles responds with the lines of an app's file in one or two versions.
func (d *Dashboard) serveAppFiles(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	var numbers []int
	for _, word := range strings.SplitN(q.Get("versions"), ",", 2) {
		number, err := strconv.Atoi(word)
		if err != nil {
			writeError(w, http.StatusBadRequest, fmt.Sprintf("versions: %q is not one or two numbers", q.Get("versions")))
			return
		}
		numbers = append(numbers, number)
	}
	texts, err := d.cfg.Versions.AppFiles(r.Context(), q.Get("app"), numbers)
	var files [][]FileLine
	if err == nil {
		files, err = maskFiles(texts)
	}
	if err != nil {
		writeFault(w, err)
		return
	}
	writeJSON(w, http.StatusOK, files)
}

func maskFiles(texts [][]byte) (files [][]FileLine, err error) {
	ids := map[string]int{}
	for _, text := range texts {
		written, err := ini.ReadWritten(text)
		if err != nil {
			return nil, err
		}
		lines := []FileLine{}
		for i, masked := range edit.MaskLines(written) {
			original := written.Lines[i].Code + written.Lines[i].Comment
			ids[original] = cmp.Or(ids[original], len(ids)+1)
			lines = append(lines, FileLine{Text: masked, ID: ids[original]})
		}
		files = append(files, lines)
	}
	return files, nil
}

// writeFault responds with an RPC fault and the HTTP status that corresponds to it.
func writeFault(w http.ResponseWriter, err error) {
	writeError(w, cmp.Or(statuses[rpc.AsFault(err).Code], http.StatusBadRequest), faultText(err))
}
