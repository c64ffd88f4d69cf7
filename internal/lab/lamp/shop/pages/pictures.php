<?php
const UPLOADS = '/var/www/uploads';
const ENDINGS = [IMAGETYPE_GIF => 'gif', IMAGETYPE_JPEG => 'jpg', IMAGETYPE_PNG => 'png'];

$user = user();
if (posted()) {
    $upload = $_FILES['picture'] ?? null;
    $image = ($upload['error'] ?? null) === UPLOAD_ERR_OK ? @getimagesize($upload['tmp_name']) : false;
    $ending = ENDINGS[$image[2] ?? 0] ?? throw new Refusal('Choose a GIF, JPEG or PNG of up to 2 MB.', 400);
    // The content gives the name: visitors can't choose it, and two servers never write different files to one name.
    $file = hash_file('sha256', $upload['tmp_name']) . ".$ending";
    $unfinished = UPLOADS . '/' . bin2hex(random_bytes(8)) . '.tmp';
    if (!move_uploaded_file($upload['tmp_name'], $unfinished) || !rename($unfinished, UPLOADS . "/$file")) {
        @unlink($unfinished);
        throw new Refusal('The picture could not be saved. Try again later.', 507);
    }
    query('writer', 'REPLACE INTO pictures VALUES (?, ?)', [$user, $file]);
    redirect('/pictures');
}
?>
<h1>Your pictures</h1>
<form method="post" enctype="multipart/form-data">
    <?= csrf_field() ?>
    <input type="file" name="picture" accept="image/gif,image/jpeg,image/png" required aria-label="Picture">
    <button>Upload</button>
</form>
<?php foreach (query('writer', 'SELECT file FROM pictures WHERE user = ?', [$user]) as $picture): ?>
    <?php /* The browser may ask another server before the picture has reached it. */ ?>
    <img src="<?= html(setting('uploads') . '/' . $picture['file']) ?>" alt="An uploaded picture"
         onerror="this.onerror = null; setTimeout(() => this.src += '?again', 1000)">
<?php endforeach ?>
