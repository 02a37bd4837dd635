// Package appdir manages the directory that the path option of an app or a release names: the folders of the versions,
// the link to the one in use, the shared data, and the modes and owners of all these. It knows nothing of processes,
// roll-outs or the cluster. The caller says which versions run, and stops the app when data has to move.
//
// Start reading at Dir, and at Switch, which hands the data from one version to the next. Names of files and folders
// are relative to the directory, unless a comment says otherwise.
package appdir
