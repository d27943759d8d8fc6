// Prints the page at a URL. Node finds the roots in $NODE_EXTRA_CA_CERTS.
console.log(await (await fetch(process.argv[2])).text());
