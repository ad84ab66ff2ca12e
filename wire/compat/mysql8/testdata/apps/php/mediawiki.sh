# Part of run.sh. Installs and updates MediaWiki, edits pages, and queries its API.
cp -r "$PEER/usr/share/mediawiki" wiki
find wiki -maxdepth 1 -type l -delete # Debian's links to /etc and /var
mkdir -p wiki/extensions wiki/skins
for name in mbstring xml dom xmlreader intl; do echo "extension=$(echo "$PEER"/usr/lib/php/*/$name.so)"; done >more.ini
export PHP_INI_SCAN_DIR=":$PWD" LD_LIBRARY_PATH="$(echo "$PEER"/usr/lib/*-linux-gnu)"
cd wiki/maintenance
# rebuildall numbers the changes by their time in seconds, and skips those of the current second.
php() { sleep 1 && command php "$@"; }
{
	php install.php --dbserver "127.0.0.1:$PORT" --dbname app --dbuser app --dbpass secret --server http://127.0.0.1 --pass 'a long password' Zoo Ann
	php update.php --quick
	echo 'Eats [[bamboo]]. [[Category:Bears]]' | php edit.php -u Ann 'Panda 🐼'
	echo 'Eats [[bamboo]] shoots and [[fish]]. {{Stub}} [[Category:Bears]]' | php edit.php -u Ann 'Panda 🐼'
	echo 'A grass with edible shoots. [[Category:Plants]]' | php edit.php -u Ann Bamboo
	echo 'Bamboo|Bambusa' | php moveBatch.php
	echo 'Main Page' | php deleteBatch.php
	php undelete.php 'Main Page'
	for script in runJobs rebuildall updateSpecialPages; do php $script.php; done
} >&2
for query in 'search&srsearch=shoots&srwhat=text&srprop=size' 'categorymembers&cmtitle=Category:Bears' 'backlinks&bltitle=Bambusa&blredirect=1' \
	'usercontribs&ucuser=Ann&ucprop=title|sizediff' 'logevents&leprop=title|type' 'allusers&auprop=editcount|groups' 'allcategories&acprop=size'; do
	echo "\$api = new ApiMain(new FauxRequest(wfCgiToArray('action=query&list=$query'))); \$api->execute(); echo json_encode(\$api->getResult()->getResultData());"
done | php eval.php
