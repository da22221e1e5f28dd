#!/bin/bash
# Writes /images.tar in the format of "docker save", with the tools of a test host: images.sh TAG=RELEASE...
# Each tag becomes zookeeper:TAG and bitnami/zookeeper:TAG, in the layouts of those images. There is also zkops:local.
set -euo pipefail
[ -d /opt/kubernetes-packages ] || { echo 'images.sh must run on a test host' >&2; exit 1; }
here=$(dirname "$0") work=$(mktemp -d)
mkdir "$work/archive"

# Runs a function in an empty directory, stores the result as a layer, and prints its digest.
layer() (
  cd "$(mktemp -d -p "$work")"
  chmod 755 .
  "$@"
  tar -cf ../layer.tar .
  digest=$(sha256sum <../layer.tar | cut -c-64)
  mv ../layer.tar "../archive/$digest"
  echo "$digest"
)

# Stores the configuration of an image, and prints its entry in the manifest: image NAME CONFIG LAYER...
image() {
  local name=$1 config=$2 file=${1//[\/:]/-}.json
  shift 2
  jq -n --arg cpu "$(dpkg --print-architecture)" "{architecture: \$cpu, os: \"linux\", config: $config,
    rootfs: {type: \"layers\", diff_ids: \$ARGS.positional | map(\"sha256:\" + .)}}" --args "$@" >"$work/archive/$file"
  jq -n "{Config: \"$file\", RepoTags: [\"$name\"], Layers: \$ARGS.positional}" --args "$@"
}

tools() {
  mapfile -t files < <(type -P sh bash awk sed grep find xargs tar gzip ps nc hostname; dpkg -L coreutils | grep '/bin/.')
  mapfile -t libraries < <(ldd "${files[@]}" /opt/java/lib/{server/libjvm,libzip}.so /opt/node/bin/node 2>/dev/null |
    grep -oP '\s\K/(usr/)?lib\S+' | sort -u)
  mkdir -p usr/bin etc
  mkdir -m 1777 tmp
  ln -s usr/bin bin
  cp -L "${files[@]}" usr/bin
  cp -L --parents "${libraries[@]}" .
  echo root:x:0:0::/root:/bin/sh >etc/passwd
}

# Like the real pause container, it reaps orphans and ends on SIGTERM.
pause() {
  install -D /dev/stdin pause <<<$'#!/bin/sh\ntrap exit TERM INT\nsleep infinity &\nwait'
}

server() {
  local home=.$1
  mkdir -p "$home" opt/zookeeper
  cp -r /opt/packages/bin "$home"
  ln -sfn "/opt/releases/$2/lib" opt/zookeeper/lib
  ln -sfn "/opt/releases/$2/lib" "$home/lib"
  install -D /usr/local/bin/java usr/local/bin/java
}

official() {
  server /apache-zookeeper-bin "$1"
  install /opt/engine/docker-entrypoint.sh .
  install -d etc
  install -d -o 1000 -g 1000 conf data datalog logs
  printf '%s\n' root:x:0:0::/root:/bin/sh zookeeper:x:1000:1000::/home/zookeeper:/bin/sh >etc/passwd
}

bitnami() {
  server /opt/bitnami/zookeeper "$1"
  install -d -o 1001 opt/bitnami/zookeeper/{conf,logs} bitnami/zookeeper
  install -m 644 /etc/bitnami-logback.xml opt/bitnami/zookeeper/conf/logback.xml
  install "$here/bitnami-run.sh" run.sh
}

zkops() {
  mkdir -p usr/local/bin
  mkdir -m 1777 state
  ln -s /opt/node/bin/node usr/local/bin
  ln -s /opt/zkops/bin/run.js usr/local/bin/zkops
}

base=$(layer tools)
path=PATH=/usr/local/bin:/usr/bin
{
  image pause:1 "{Entrypoint: [\"/pause\"], Env: [\"$path\"]}" "$base" "$(layer pause)"
  image zkops:local "{Entrypoint: [\"zkops\"], User: \"1000:1000\", Env: [\"$path\", \"XDG_STATE_HOME=/state\"]}" \
    "$base" "$(layer zkops)"
  for pair; do
    tag=${pair%=*} release=${pair#*=} home=/apache-zookeeper-bin
    image "zookeeper:$tag" "{Entrypoint: [\"/docker-entrypoint.sh\"], WorkingDir: \"$home\",
      Env: [\"$path:$home/bin\", \"ZOOKEEPER_HOME=$home\", \"ZOO_LOG_DIR=/logs\"]}" "$base" "$(layer official "$release")"
    home=/opt/bitnami/zookeeper
    image "bitnami/zookeeper:$tag" "{Entrypoint: [\"/run.sh\"], User: \"1001\",
      Env: [\"$path:$home/bin\", \"ZOOKEEPER_HOME=$home\", \"HOME=/\", \"BITNAMI_APP_NAME=zookeeper\"]}" \
      "$base" "$(layer bitnami "$release")"
  done
} | jq -s . >"$work/archive/manifest.json"
(cd "$work/archive" && tar -cf /images.tar -- *)
rm -r "$work"
