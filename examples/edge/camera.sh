# camera.sh FILE: records while the file exists, and holds the update lock meanwhile to prevent restarts.
while :; do
    if [ -e "$1" ] && (set -o noclobber; : > "$SUPVISORS_UPDATE_LOCK") 2> /dev/null; then
        echo "recording"
        while [ -e "$1" ]; do sleep 0.2; done
        rm -f "$SUPVISORS_UPDATE_LOCK"
        echo "recorded"
    fi
    sleep 0.2
done
