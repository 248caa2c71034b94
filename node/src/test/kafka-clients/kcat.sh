#!/usr/bin/env bash
# kcat. OtherClient.java describes the arguments and the output.
set -euo pipefail
kcat=(kcat -b "$SERVERS" -X partitioner=murmur2_random)
if [[ -n ${MECHANISM:-} ]]; then
  kcat+=(-X security.protocol=SASL_SSL -X ssl.ca.location="$CA" -X sasl.mechanism="$MECHANISM"
    -X sasl.username="$NAME" -X sasl.password="$TOKEN")
fi
output=(-u -f '%p %o %k %s %h\n')
case $1 in
  produce)
    for codec in "${@:3}"; do
      printf "key-%d:$(printf 'v%.0s' {1..200})\n" {0..9} | "${kcat[@]}" -P -t "$2" -K : -H "codec=$codec" -X compression.codec="$codec"
    done
    ;;
  consume) "${kcat[@]}" "${output[@]}" -X auto.offset.reset=earliest -c "$3" -G "$2" "$2" ;;
  read) "${kcat[@]}" "${output[@]}" -C -t "$2" -p 0 -c "$3" -o "$4" ;;
esac
