#!/bin/sh
# s3_current_clients.sh: conda-forge's awscli and boto3, which send checksums and trailers that
# Debian's do not know. They come from $SHERD_TEST_TOOLS/bin, or else micromamba installs them.
users_environment="unset no_proxy NO_PROXY; $(export -p)"
. tests/cluster/s3/s3.sh
. tests/cluster/s3/clients/clients.sh

needs curl
tools=${SHERD_TEST_TOOLS:-$work/tools}
if [ -z "${SHERD_TEST_TOOLS-}" ]; then
    needs micromamba
    # The download needs the proxies and certificates that s3.sh hides from the clients.
    (eval "$users_environment" && micromamba create --yes --quiet --root-prefix "$work/mamba" \
        --prefix "$tools" --override-channels --channel conda-forge awscli boto3) ||
        { echo "micromamba cannot install awscli and boto3"; exit 77; }
fi
aws_program=$tools/bin/aws
needs "$aws_program" "$tools/bin/python"

make_tree 20 docs conf
for option in '' --tls; do
    s3_up $option
    with_aws
    with_boto3 "$tools/bin/python"
done
