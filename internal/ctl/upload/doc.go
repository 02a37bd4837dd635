// Package upload turns a folder, an archive or a stream into the request body that "supervisorctl deploy" sends. It
// chooses the files, merges the app file, and collects warnings about both. It prints nothing and calls no daemon.
//
// Start reading at [Open]. For an app, the client then calls [Upload.ReadAppFile] and [Upload.PrepareApp], and for a
// release [Upload.PrepareRelease]. [Upload.OpenBody] returns the body for each attempt to send the upload.
package upload
